package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.queue.WatcherQueue;
import io.tidemark.watch.runtime.WatchInvariants;
import org.jspecify.annotations.Nullable;

/**
 * One watcher: a cursor and a share of its stream's queue. A reused watch id is another object, so
 * nothing of the old watcher can reach the new one.
 *
 * <p>Thread: dispatcher, but what is in {@link #queue()} belongs to the stream's outbox.
 */
final class Watcher {
  /** Heap cost besides the keys: that of an idle one, and its places in line when it lags. */
  private static final int OVERHEAD_BYTES = 450;

  static final int NOT_STREAMING = -1;

  final WatchStream stream;
  final long id;
  final WatchSpec spec;

  /** Order of creation; tells watchers with equal cursors apart. */
  final long sequence;

  /** Made when first needed: most watchers are idle. */
  private @Nullable WatcherQueue queue;

  /**
   * Everything below was queued. While the watcher is synced, the dispatched revision counts as
   * well: nobody visits all watchers on each revision.
   */
  private long minRev;

  /**
   * While the revision {@link #minRev} is streamed in fragments, the sub-revision at which the next
   * one starts; otherwise {@link #NOT_STREAMING}. Changes only while a catch-up task has the
   * watcher.
   */
  int nextSub = NOT_STREAMING;

  /** Progress may be reported from this revision on. */
  private long minProgressRevision;

  /** A new watcher is nowhere yet, which counts like ended. */
  WatcherState state = WatcherState.ENDED;

  private boolean registered;

  /** The job that reads for this watcher now. */
  @Nullable CatchUpTask catchUpTask;

  /** Place in the index while synced. */
  @Nullable WatcherSet<Watcher> watcherSet;

  int slot;

  /** Whether events were queued since the last progress tick. */
  boolean eventsSinceTick;

  Watcher(WatchStream stream, long id, WatchSpec spec, long sequence, long minRev) {
    this.stream = stream;
    this.id = id;
    this.spec = spec;
    this.sequence = sequence;
    this.minRev = minRev;
  }

  /** What a watcher of this takes of the heap. */
  static long bytes(KeyRange range) {
    return (long) OVERHEAD_BYTES + range.key().size() + range.rangeEnd().size();
  }

  long bytes() {
    return bytes(spec.range());
  }

  WatcherQueue queue() {
    WatcherQueue existing = queue;
    if (existing == null) {
      existing = new WatcherQueue(id);
      queue = existing;
    }
    return existing;
  }

  /** The queue, or null when nothing was ever queued. */
  @Nullable WatcherQueue queueIfPresent() {
    return queue;
  }

  long minRev() {
    return minRev;
  }

  /** Moves the cursor, which never goes back (I1). */
  void advanceMinRev(long revision) {
    WatchInvariants.checkAtLeast(revision, minRev, "I1: a cursor went back");
    minRev = revision;
  }

  long minProgressRevision() {
    return minProgressRevision;
  }

  void raiseMinProgressRevision(long revision) {
    minProgressRevision = Math.max(minProgressRevision, revision);
  }

  /** Puts the watcher into a state; nothing leaves {@link WatcherState#ENDED} (I7). */
  void setState(WatcherState to) {
    WatchInvariants.check(
        state != WatcherState.ENDED || !registered, "I7: watcher %s came back", id);
    registered = true;
    state = to;
  }

  boolean isStreaming() {
    return nextSub != NOT_STREAMING;
  }

  boolean isNew() {
    return !registered;
  }

  boolean isActive() {
    return state != WatcherState.ENDED;
  }

  /** Whether a progress message of this revision is true for the watcher (I4). */
  boolean canReportProgress(long notifiedRevision) {
    return state == WatcherState.SYNCED && notifiedRevision >= minProgressRevision;
  }
}
