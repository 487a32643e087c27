package io.tidemark.watch;

import static com.google.common.base.Preconditions.checkState;

import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.WatchSpec;
import org.jspecify.annotations.Nullable;

/**
 * The state of one watcher; the counterpart of etcd's {@code watcher}. Reusing a watch ID creates a
 * new instance, so the old watcher's messages cannot reach the new one.
 *
 * <p>Confined to the dispatcher thread.
 */
final class Watcher {
  /**
   * Estimated heap use excluding the keys: an idle watcher plus its entries in the unsynced group.
   */
  private static final int OVERHEAD_BYTES = 450;

  private static final int MAX_MISSED_SCANS = 8;

  final WatchStream stream;
  final long id;
  final WatchSpec spec;

  /** The creation order, which breaks ties between watchers with equal {@code minRev}. */
  final long sequence;

  // What the watcher has yet to send. Only its stream's cursor changes these fields.
  @Nullable PendingBatch pending;
  @Nullable PendingBatch lastPending;
  boolean scheduled;

  /**
   * The lowest revision that the watcher still accepts; all earlier events are sent or pending. It
   * falls only when pending events are evicted. For a synced watcher it can trail the last
   * dispatched revision, because a revision updates only the watchers that it matches.
   */
  private long minRev;

  /** The next chunk of revision {@link #minRev} if that is too large to load; otherwise null. */
  LargeRevision.@Nullable Position nextChunk;

  /** The lowest revision that a progress notification may report. */
  private long minProgressRevision;

  /**
   * Starts as {@code ENDED}, the state that belongs to no watcher group, until the registry places
   * the watcher.
   */
  WatcherState state = WatcherState.ENDED;

  private boolean registered;

  /**
   * Whether the watcher has caught up once. From then on it is treated like a synced watcher of
   * etcd, even while a memory limit makes it read its events from history.
   */
  boolean wasSynced;

  /** Whether it has been a victim since it was last synced. */
  boolean wasVictim;

  /** Whether its start revision did not exist when it was created. */
  boolean startsInFuture;

  /** The catch-up task that is reading for this watcher, or null. */
  @Nullable CatchUpTask catchUpTask;

  /**
   * The watchers with the same range and options, including this one, while it is synced; otherwise
   * null.
   */
  @Nullable WatcherSet<Watcher> watcherSet;

  int slot;

  /**
   * Whether it got events since the progress timer last fired; if so, the next periodic
   * notification is skipped.
   */
  boolean eventsSinceTick;

  /** The consecutive catch-up tasks that ended before they reached {@link #minRev}. */
  private byte missedScans;

  Watcher(WatchStream stream, long id, WatchSpec spec, long sequence, long minRev) {
    this.stream = stream;
    this.id = id;
    this.spec = spec;
    this.sequence = sequence;
    this.minRev = minRev;
  }

  /** Returns the estimated heap use of a watcher on {@code range}. */
  static long bytes(KeyRange range) {
    return (long) OVERHEAD_BYTES + range.key().size() + range.rangeEnd().size();
  }

  long bytes() {
    return bytes(spec.range());
  }

  Priority priority() {
    return spec.options().priority();
  }

  Flow flow() {
    return new Flow(stream.client(), priority());
  }

  long minRev() {
    return minRev;
  }

  void setMinRev(long revision) {
    minRev = revision;
  }

  void raiseMinProgressRevision(long revision) {
    minProgressRevision = Math.max(minProgressRevision, revision);
  }

  /** Sets the state. Except as the initial state, {@link WatcherState#ENDED} can never be left. */
  void setState(WatcherState to) {
    checkState(
        state != WatcherState.ENDED || !registered, "watcher %s changed state after it ended", id);
    registered = true;
    state = to;
  }

  void recordScan(long lastRevision) {
    missedScans = (byte) (lastRevision >= minRev ? 0 : Math.min(MAX_MISSED_SCANS, missedScans + 1));
  }

  /**
   * Returns whether the watcher has waited too long for those further behind to reach it. It then
   * keeps its place in the queue, and gets a task that starts at its own {@code minRev}.
   */
  boolean isOverdue() {
    return missedScans == MAX_MISSED_SCANS;
  }

  /**
   * Returns whether its next batch is coalesced. A started response must be continued as it was.
   */
  boolean coalesces() {
    return spec.options().coalesce() && !stream.cursor.isSending(this);
  }

  boolean isNew() {
    return !registered;
  }

  boolean isActive() {
    return state != WatcherState.ENDED;
  }

  /**
   * Returns whether a progress notification at {@code notifiedRevision} is valid for this watcher.
   */
  boolean canReportProgress(long notifiedRevision) {
    return state == WatcherState.SYNCED && notifiedRevision >= minProgressRevision;
  }
}
