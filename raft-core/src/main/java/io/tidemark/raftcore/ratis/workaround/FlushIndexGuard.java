package io.tidemark.raftcore.ratis.workaround;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import io.tidemark.raftcore.ratis.log.LogSyncer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a deposed leader's conflicting entries from being mistaken for the entries that replace
 * them.
 *
 * <p>Ratis truncates conflicting entries in memory immediately, but on disk only when the log
 * worker reaches the queued task. Until then its flush index still covers the old entries, so a
 * follower could acknowledge and apply, and a leader could commit, new entries that are not
 * fsynced. This class caps the flush index below every pending truncation.
 *
 * <p>It sees every change of the flush index, and passes them on to the {@link LogSyncer} and the
 * {@link LogFlushTracker}. Thread-safe.
 */
public final class FlushIndexGuard {
  private static final String FLUSH_INDEX = "flushIndex";
  private static final long NO_TRUNCATION = Long.MAX_VALUE;

  private final LogSyncer syncer;
  private final LogFlushTracker flushTracker;

  /** The first removed index of each pending truncation, in the order of the log worker's queue. */
  @GuardedBy("this")
  private final Queue<Long> pendingTruncations = new ArrayDeque<>();

  /**
   * The lowest index that a pending truncation removes. Entries from here on must not be reported
   * as fsynced.
   */
  private volatile long firstStaleIndex = NO_TRUNCATION;

  public FlushIndexGuard(LogSyncer syncer, LogFlushTracker flushTracker) {
    this.syncer = syncer;
    this.flushTracker = flushTracker;
  }

  public long firstStaleIndex() {
    return firstStaleIndex;
  }

  /**
   * Wraps the flush index of the open log, before it is written.
   *
   * @throws IllegalStateException if the JVM forbids setting the final field
   */
  public synchronized void install(RaftLog log) {
    Object worker = RatisReflection.getField(log, "fileLogWorker");
    RaftLogIndex flushed = (RaftLogIndex) RatisReflection.getField(worker, FLUSH_INDEX);
    RatisReflection.setField(
        worker,
        FLUSH_INDEX,
        new GuardedFlushIndex(flushed, RatisReflection.fieldGetter(worker, "out")));
  }

  /**
   * Records a truncation that is about to be queued. Blocks on an fsync. Called on the appending
   * thread under the log lock; never on an event loop, which appends only to a log that already
   * matches the leader's.
   */
  public synchronized void onTruncateQueued(long firstIndex) {
    pendingTruncations.add(firstIndex);
    firstStaleIndex = Math.min(firstStaleIndex, firstIndex);
    syncer.lowerDurableIndex(firstIndex - 1);
  }

  /**
   * Records the fsynced index, capped below any pending truncation. Synchronized so that it cannot
   * raise the index that {@link #onTruncateQueued} has just lowered.
   */
  private synchronized void advanceDurableIndex(long index) {
    syncer.advanceDurableIndex(Math.min(index, firstStaleIndex - 1));
  }

  private synchronized void onTruncateDone() {
    pendingTruncations.poll();
    firstStaleIndex = pendingTruncations.stream().reduce(NO_TRUNCATION, Math::min);
  }

  /**
   * Overrides the operations that the log worker uses on its flush index. Delegates to the original
   * index, because the worker may still hold a reference to it.
   */
  private final class GuardedFlushIndex extends RaftLogIndex {
    private final RaftLogIndex flushed;

    /** Returns the stream of the open segment, or null if there is none. */
    private final Supplier<Object> openSegment;

    /** Confined to the log worker. */
    private @Nullable Object lastSegment;

    GuardedFlushIndex(RaftLogIndex flushed, Supplier<Object> openSegment) {
      super(FLUSH_INDEX, RaftLog.INVALID_LOG_INDEX);
      this.flushed = flushed;
      this.openSegment = openSegment;
    }

    @Override
    public long get() {
      // Read firstStaleIndex before the flush index. A finished truncation lowers the flush
      // index and then clears firstStaleIndex, so the other order could miss both.
      long lastValidIndex = firstStaleIndex - 1;
      return Math.min(lastValidIndex, flushed.get());
    }

    @Override
    public boolean updateIncreasingly(long index, Consumer<Object> log) {
      Object segment = openSegment.get();
      if (segment != lastSegment) {
        if (segment == null) {
          syncer.onSegmentClosed();
        } else {
          syncer.onSegmentOpened();
        }
        lastSegment = segment;
      }
      if (index > flushed.get()) {
        // Record the durable index first: advancing the flush index acknowledges the entries.
        advanceDurableIndex(index);
      }
      flushTracker.onFlushFinished();
      return flushed.updateIncreasingly(index, log);
    }

    /**
     * Called when a truncation finishes, or when a snapshot is installed, at which point no
     * truncation is pending.
     */
    @Override
    public boolean setUnconditionally(long index, Consumer<Object> log) {
      syncer.onNewEnd(index);
      boolean changed = flushed.setUnconditionally(index, log);
      onTruncateDone();
      return changed;
    }
  }
}
