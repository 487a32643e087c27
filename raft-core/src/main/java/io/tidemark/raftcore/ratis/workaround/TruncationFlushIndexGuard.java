package io.tidemark.raftcore.ratis.workaround;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.log.DurableIndexFile;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.jspecify.annotations.Nullable;

/**
 * Sees to it that an old leader's entries are never taken for those that replace them.
 *
 * <p>Ratis cuts them off in memory at once, and on the disk when the log's worker gets to it. Until
 * then its flush index counts them, and with it what a follower confirms and applies, and what a
 * leader commits. Here that index ends before each cut that waits.
 *
 * <p>And Ratis keeps them when a snapshot comes that ends among them, to send them to others once
 * it leads. Raft discards such a log (figure 13 of the paper), and so does this.
 *
 * <p>As it sees every change of the flush index, it also keeps the {@link DurableIndexFile} and
 * ends each {@link LogFlushTracker}. Thread-safe.
 */
public final class TruncationFlushIndexGuard {
  private static final String FLUSH_INDEX = "flushIndex";
  private static final long NO_TRUNCATION = Long.MAX_VALUE;

  /** A worker that was closed answers no more. */
  private static final long TRUNCATE_TIMEOUT_SECONDS = 60;

  private final RaftServer.Division division;
  private final RaftEventListener events;
  private final DurableIndexFile durableIndex;
  private final LogFlushTracker flushTracker;

  /** The first entry that each cut takes, in the order of the worker's queue. */
  @GuardedBy("this")
  private final Queue<Long> pendingTruncations = new ArrayDeque<>();

  /** The least of these. */
  private volatile long firstStaleIndex = NO_TRUNCATION;

  public TruncationFlushIndexGuard(
      RaftServer.Division division,
      RaftEventListener events,
      DurableIndexFile durableIndex,
      LogFlushTracker flushTracker) {
    this.division = division;
    this.flushTracker = flushTracker;
    this.durableIndex = durableIndex;
    this.events = events;
  }

  /**
   * Takes over the flush index of the open log, unless it has.
   *
   * @throws IllegalStateException if the JVM doesn't let it
   */
  public synchronized void install() {
    Object worker = RatisReflection.getField(division.getRaftLog(), "fileLogWorker");
    RaftLogIndex flushed = (RaftLogIndex) RatisReflection.getField(worker, FLUSH_INDEX);
    if (!(flushed instanceof GuardedFlushIndex)) {
      RatisReflection.setField(worker, FLUSH_INDEX, new GuardedFlushIndex(flushed));
    }
  }

  /**
   * A truncation is about to be queued. Blocks on an fsync. Thread: appending, under the log's
   * lock; never an event loop, which appends only to a log that already matches the leader's.
   */
  public synchronized void onTruncateQueued(long firstIndex) {
    install(); // entries may come before the start has returned
    pendingTruncations.add(firstIndex);
    firstStaleIndex = Math.min(firstStaleIndex, firstIndex);
    lowerDurableIndex(firstIndex - 1);
  }

  /** Synchronized so that a flush cannot undo what {@link #onTruncateQueued} has lowered. */
  private synchronized void advanceDurableIndex(long index) {
    try {
      durableIndex.advance(Math.min(index, firstStaleIndex - 1));
    } catch (IOException e) {
      throw reportFatal(e);
    }
  }

  private void lowerDurableIndex(long index) {
    try {
      durableIndex.lowerTo(index);
    } catch (IOException e) {
      throw reportFatal(e);
    }
  }

  private UncheckedIOException reportFatal(IOException e) {
    events.onFatalError("writing the log", e);
    return new UncheckedIOException(e);
  }

  private synchronized void onTruncateDone() {
    pendingTruncations.poll();
    firstStaleIndex = pendingTruncations.stream().reduce(NO_TRUNCATION, Math::min);
  }

  /**
   * Cuts off what contradicts a snapshot's last entry, which is committed whoever sends it. The
   * rest then ends before the snapshot, and Ratis drops it. Blocks on the disk.
   *
   * @throws IOException if a cut still waits: Ratis would forget it
   */
  public void truncateConflicting(TermIndex snapshot) throws IOException {
    CompletableFuture<Long> truncation = truncateIfConflicting(snapshot);
    if (truncation != null) {
      truncation.copy().orTimeout(TRUNCATE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
    long staleIndex = firstStaleIndex;
    if (staleIndex == NO_TRUNCATION) {
      return;
    }
    IOException failure = new IOException("the log isn't cut off at entry " + staleIndex);
    if (truncation != null && staleIndex == snapshot.getIndex()) {
      events.onFatalError(
          "writing the log", failure); // the worker only logs why, and calls it done
    }
    throw failure;
  }

  private @Nullable CompletableFuture<Long> truncateIfConflicting(TermIndex snapshot) {
    RaftLog log = division.getRaftLog();
    synchronized (division) {
      TermIndex localEntry = log.getTermIndex(snapshot.getIndex());
      return localEntry == null || localEntry.equals(snapshot) || division.getInfo().isLeader()
          ? null
          : log.truncate(snapshot.getIndex());
    }
  }

  /** All that the worker does with its index. It may still be using the old one, so that stays. */
  private final class GuardedFlushIndex extends RaftLogIndex {
    private final RaftLogIndex flushed;

    GuardedFlushIndex(RaftLogIndex flushed) {
      super(FLUSH_INDEX, RaftLog.INVALID_LOG_INDEX);
      this.flushed = flushed;
    }

    @Override
    public long get() {
      long lastValidIndex =
          firstStaleIndex - 1; // first: a cut lowers the index before it lifts this
      return Math.min(lastValidIndex, flushed.get());
    }

    @Override
    public boolean updateIncreasingly(long index, Consumer<Object> log) {
      if (index > flushed.get()) {
        advanceDurableIndex(index); // first: the flush index lets entries be acknowledged
      }
      flushTracker.onFlushFinished();
      return flushed.updateIncreasingly(index, log);
    }

    /** The end of a cut; or of a snapshot's install, during which none waits. */
    @Override
    public boolean setUnconditionally(long index, Consumer<Object> log) {
      lowerDurableIndex(index);
      boolean changed = flushed.setUnconditionally(index, log);
      onTruncateDone();
      return changed;
    }
  }
}
