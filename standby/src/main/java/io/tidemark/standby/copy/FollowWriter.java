package io.tidemark.standby.copy;

import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.api.logpb.StandbyCommand.Stamps;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.tidemarkpb.RevisionStampsResponse;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Proposes revisions together with their leases, times and users. Not thread-safe; blocks. */
final class FollowWriter {
  private final SourceConnection source;
  private final LocalCluster local;
  private long sequence;

  /**
   * Creates a writer.
   *
   * @param sequence that of the state from which the revisions follow
   */
  FollowWriter(SourceConnection source, long sequence) {
    this.source = source;
    this.local = source.local();
    this.sequence = sequence;
  }

  /** Writes a batch. Its times of arrival stay only if the source has no times of its own. */
  void write(Follow.Builder batch) {
    batch.addAllLeases(source.leases(attachedLeases(batch.getEventsList())));
    long first = batch.getEvents(0).getKv().getModRevision();
    long last = batch.getEventsList().getLast().getKv().getModRevision();
    if (!local.hasLevel3()) {
      propose(batch.clearStamps());
      return;
    }
    RevisionStampsResponse page = source.member().stamps(first, last);
    propose(page == null ? batch : batch.setStamps(convert(page)));
    if (page != null && page.getMore()) {
      copyStamps(page.getRunsList().getLast().getLast() + 1, last);
    }
  }

  /** Copies the times and users of a closed range of revisions that the standby already has. */
  void copyStamps(long first, long last) {
    long next = first;
    while (next <= last && local.hasLevel3()) {
      RevisionStampsResponse page = source.member().stamps(next, last);
      if (page == null || page.getRunsCount() == 0) {
        return;
      }
      propose(Follow.newBuilder().setStamps(convert(page)));
      next = page.getRunsList().getLast().getLast() + 1;
    }
  }

  private static Stamps.Builder convert(RevisionStampsResponse page) {
    Stamps.Builder stamps = Stamps.newBuilder();
    for (RevisionStampsResponse.Run run : page.getRunsList()) {
      stamps
          .addRunsBuilder()
          .setFirst(run.getFirst())
          .setLast(run.getLast())
          .setTimeMillis(run.getTimeMillis())
          .setUser(run.getUser())
          .setLeaseExpiry(run.getLeaseExpiry());
    }
    return stamps;
  }

  /**
   * After a forced promotion, a key would never expire without its lease, and at the wrong time if
   * the ID of a known lease has been granted again.
   */
  private static Set<Long> attachedLeases(List<Event> events) {
    return events.stream()
        .map(event -> event.getKv().getLease())
        .filter(id -> id != 0)
        .collect(Collectors.toSet());
  }

  private void propose(Follow.Builder follow) {
    local.propose(StandbyCommand.newBuilder().setFollow(follow).setSequence(sequence++));
  }
}
