package io.tidemark.standby.copy;

import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.api.logpb.StandbyCommand.Stamps;
import io.tidemark.api.mvccpb.Event;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns the events of a watch of all keys into batches of whole, consecutive revisions, or finds
 * that a snapshot is needed. Has no thread, and makes no call. Not thread-safe.
 */
final class RevisionBatcher {
  /** A batch ends with the revision that reaches one of these. */
  static final int BATCH_BYTES = 512 << 10;

  static final int BATCH_EVENTS = 2048;

  /** Applying a change takes up to a kilobyte of heap. */
  static final int MAX_REVISION_EVENTS = 16_384;

  /** The time is 0 if it is not known. */
  private record Revision(long number, List<Event> events, long bytes, long timeMillis) {}

  private final long copiedRevision;
  private final Consumer<Event> onCopied;
  private final long maxRevisionBytes;
  private final Deque<Revision> revisions = new ArrayDeque<>();
  private long nextRevision;
  private @Nullable String obstacle;

  /**
   * Creates a batcher for a watch that starts no later than just after the standby's last revision.
   *
   * @param onCopied receives the events of that revision
   */
  RevisionBatcher(long copiedRevision, Consumer<Event> onCopied, long maxRevisionBytes) {
    this.copiedRevision = copiedRevision;
    this.onCopied = onCopied;
    this.maxRevisionBytes = maxRevisionBytes;
    this.nextRevision = copiedRevision + 1;
  }

  /** Takes the next whole revisions. */
  void add(Follow received) {
    List<Event> events = received.getEventsList();
    int start = 0;
    while (start < events.size() && obstacle == null) {
      long number = events.get(start).getKv().getModRevision();
      int end = start + 1;
      while (end < events.size() && events.get(end).getKv().getModRevision() == number) {
        end++;
      }
      add(number, events.subList(start, end), timeOf(number, received.getStamps()));
      start = end;
    }
  }

  private static long timeOf(long revision, Stamps stamps) {
    return stamps.getRunsList().stream()
        .filter(run -> run.getFirst() <= revision && revision <= run.getLast())
        .mapToLong(Stamps.Run::getTimeMillis)
        .findAny()
        .orElse(0);
  }

  private void add(long number, List<Event> events, long timeMillis) {
    long bytes = events.stream().mapToLong(Event::getSerializedSize).sum();
    if (number <= copiedRevision) {
      (number == copiedRevision ? events : List.<Event>of()).forEach(onCopied);
    } else if (number != nextRevision) {
      obstacle = "the source sent revision " + number + " instead of " + nextRevision;
    } else if (events.size() > MAX_REVISION_EVENTS || bytes > maxRevisionBytes) {
      obstacle = "revision " + number + " is too large for an entry of the log";
    } else {
      revisions.add(new Revision(nextRevision++, events, bytes, timeMillis));
    }
  }

  /** Returns the next batch with the times of its revisions, or null if there is none. */
  Follow.@Nullable Builder poll() {
    if (revisions.isEmpty()) {
      return null;
    }
    Follow.Builder batch = Follow.newBuilder();
    Stamps.Builder stamps = batch.getStampsBuilder();
    Stamps.Run.Builder run = null;
    long bytes = 0;
    while (!revisions.isEmpty() && bytes < BATCH_BYTES && batch.getEventsCount() < BATCH_EVENTS) {
      Revision revision = revisions.remove();
      batch.addAllEvents(revision.events);
      bytes += revision.bytes;
      if (revision.timeMillis == 0) {
        run = null;
      } else {
        if (run == null || run.getTimeMillis() != revision.timeMillis) {
          run =
              stamps.addRunsBuilder().setFirst(revision.number).setTimeMillis(revision.timeMillis);
        }
        run.setLast(revision.number);
      }
    }
    return batch;
  }

  /** Returns why the watch cannot go on after the batches that are left, or null if it can. */
  @Nullable String obstacle() {
    return obstacle;
  }
}
