package io.tidemark.standby.cluster;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.statemachine.standby.Standby;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * A member of the source, together with the checks that it has the history that the standby has
 * copied. Methods throw {@link StandbyException.Contradiction} if it does not. Thread-safe.
 *
 * @param urls all client URLs of the source, with commas between them
 * @param timeline empty for etcd. A restore ends all connections, so it is read once.
 */
public record SourceConnection(
    SourceMember member, LocalCluster local, String urls, EtcdRelease release, String timeline)
    implements AutoCloseable {
  public boolean isEtcd() {
    return timeline.isEmpty();
  }

  /** Returns the source's revision, by a linearizable read. */
  public long revision() {
    return header().getRevision();
  }

  /** Fails on a release that cannot be followed. Even that gives one snapshot without harm. */
  static void requireSupported(EtcdRelease release, LocalCluster local) {
    if (local.progress().loadedIndex() != 0) {
      release.refusal().ifPresent(StandbyException::refuse);
    }
  }

  private ResponseHeader header() {
    requireSupported(release, local);
    long stored = local.store().revision();
    Standby standby = local.standby();
    long copied =
        switch (standby) {
          case Standby.Promoted promoted -> promoted.promotion().getRevision();
          // The revisions that undo a load are the standby's own.
          case Standby.Halted(var _, var _, Standby.LoadPosition load) when load != null ->
              load.completeRevision();
          case Standby.None _, Standby.Active _ -> stored;
        };
    ResponseHeader header = member.header();
    long clusterId = local.progress().source().getClusterId();
    if (clusterId != 0 && header.getClusterId() != clusterId) {
      throw new StandbyException.Contradiction(
          "its cluster ID is %x instead of %x".formatted(header.getClusterId(), clusterId));
    }
    // A forced promotion publishes its revision just before its state.
    if (header.getRevision() < copied && local.standby().getClass() == standby.getClass()) {
      throw new StandbyException.Contradiction(
          "its revision has gone back from %d to %d".formatted(copied, header.getRevision()));
    }
    return header;
  }

  /** Like {@link #revision}, and also notices a restore that has bumped the revision. */
  public StandbyCommand.Source identify() {
    StandbyCommand.Source known = local.progress().source();
    ResponseHeader before = header();
    SourceMember.State state = member.state();
    StandbyCommand.Source current =
        StandbyCommand.Source.newBuilder()
            .setUrls(urls)
            .setClusterId(before.getClusterId())
            .setTimeline(timeline)
            .setLogIndex(state.logIndex())
            .setSizeInUse(local.hasLevel3() ? state.sizeInUse() : 0)
            .setRevision(revision())
            .build();
    if (known.getClusterId() != 0) {
      requireSameLog(known, current, before.getRevision());
    }
    return current;
  }

  /**
   * Fails unless the source's log continues the one that it had.
   *
   * @param revision one that is at most that of the current log index
   */
  private void requireSameLog(
      StandbyCommand.Source known, StandbyCommand.Source current, long revision) {
    long entries = current.getLogIndex() - known.getLogIndex();
    if (!timeline.equals(known.getTimeline())) {
      throw new StandbyException.Contradiction("it has begun another timeline");
    }
    if (entries < 0) {
      throw new StandbyException.Contradiction(
          "its Raft index has gone back from %d to %d"
              .formatted(known.getLogIndex(), current.getLogIndex()));
    }
    // In etcd, each revision takes an entry of the log.
    if (isEtcd() && revision - known.getRevision() > entries) {
      throw new StandbyException.Contradiction(
          "its revision has jumped from %d to %d".formatted(known.getRevision(), revision));
    }
  }

  /** Returns leases with their granted TTLs, which are 0 for those that have ended. */
  public List<LeaseGrantRequest> leases(Collection<Long> ids) {
    return member.timesToLive(ids).stream()
        .map(lease ->
            LeaseGrantRequest.newBuilder()
                .setID(lease.getID())
                .setTTL(lease.getGrantedTTL())
                .build())
        .toList();
  }

  /** Returns why a promotion would leave keys of the source behind. */
  public Optional<String> uncopiedKeys() {
    return release.hasV2Api() && member.hasV2Keys()
        ? Optional.of(StandbyException.V2_KEYS)
        : Optional.empty();
  }

  @Override
  public void close() {
    member.close();
  }
}
