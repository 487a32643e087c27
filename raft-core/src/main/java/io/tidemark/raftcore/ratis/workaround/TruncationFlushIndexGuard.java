package io.tidemark.raftcore.ratis.workaround;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.ratis.log.DurableIndexFile;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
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
 * <p>Ratis also keeps a log that conflicts with the last entry of an installed snapshot, and would
 * replicate it after becoming the leader. This class truncates such a log, as figure 13 of the Raft
 * paper requires.
 *
 * <p>Because it sees every change of the flush index, this class also updates the {@link
 * DurableIndexFile} and the {@link LogFlushTracker}, and fsyncs what Ratis does not: a new
 * segment's directory entry, a truncation, and the renaming of an installed snapshot. Thread-safe.
 */
public final class TruncationFlushIndexGuard {
  private static final String FLUSH_INDEX = "flushIndex";
  private static final long NO_TRUNCATION = Long.MAX_VALUE;

  /** Bounds the wait, because a closed log worker never completes the truncation. */
  private static final long TRUNCATE_TIMEOUT_SECONDS = 60;

  private final RaftServer.Division division;
  private final RaftEventListener events;
  private final DurableIndexFile durableIndex;
  private final LogFlushTracker flushTracker;

  /** The first removed index of each pending truncation, in the order of the log worker's queue. */
  @GuardedBy("this")
  private final Queue<Long> pendingTruncations = new ArrayDeque<>();

  /**
   * The lowest index that a pending truncation removes. Entries from here on must not be reported
   * as fsynced.
   */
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
   * Wraps the flush index of the open log, before it is written.
   *
   * @throws IllegalStateException if the JVM forbids setting the final field
   */
  public synchronized void install() {
    Object worker = RatisReflection.getField(division.getRaftLog(), "fileLogWorker");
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
    lowerDurableIndex(firstIndex - 1);
  }

  /**
   * Records the fsynced index, capped below any pending truncation. Synchronized so that it cannot
   * raise the index that {@link #onTruncateQueued} has just lowered.
   */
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

  /**
   * Makes a log roll durable. Without an open segment, the worker has just closed one: the durable
   * index is fsynced, so that recovery never takes a missing closed segment for a truncation.
   * Otherwise it is about to acknowledge the first entries of a segment, whose name must survive.
   */
  private void fsyncRoll(boolean segmentOpen) {
    try {
      if (segmentOpen) {
        DurableFiles.fsyncDirectory(logDirectory());
      } else {
        durableIndex.fsync();
      }
    } catch (IOException e) {
      throw reportFatal(e);
    }
  }

  /**
   * Makes a truncation durable before the entries that replace the removed ones are written, and an
   * installed snapshot before the log that it replaces is purged.
   */
  private void fsyncNewEnd(long lastIndex) {
    Path log = logDirectory();
    try (DirectoryStream<Path> truncated = Files.newDirectoryStream(log, "log_*-" + lastIndex)) {
      for (Path segment : truncated) {
        DurableFiles.fsyncFile(segment);
      }
      DurableFiles.fsyncDirectory(log);
      DurableFiles.fsyncDirectory(log.resolveSibling("."));
    } catch (IOException e) {
      throw reportFatal(e);
    }
  }

  private Path logDirectory() {
    return division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
  }

  private UncheckedIOException reportFatal(IOException e) {
    // The log worker is interrupted when the member stops.
    if (!(e instanceof ClosedByInterruptException)) {
      events.onFatalError("writing the log", e);
    }
    return new UncheckedIOException(e);
  }

  private synchronized void onTruncateDone() {
    pendingTruncations.poll();
    firstStaleIndex = pendingTruncations.stream().reduce(NO_TRUNCATION, Math::min);
  }

  /**
   * Truncates the log at a snapshot's last index if the local entry there has a different term.
   * This is safe for any sender, because a snapshot contains only committed entries. The remaining
   * log ends before the snapshot, so Ratis discards it. Blocks on disk I/O.
   *
   * @throws IOException if a truncation is still pending, because Ratis would drop it when it
   *     installs the snapshot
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
    IOException failure =
        new IOException("the Raft log has not been truncated at entry " + staleIndex);
    if (truncation != null && staleIndex == snapshot.getIndex()) {
      events.onFatalError(
          // Report it here: the log worker only logs a failed truncation, and marks it as complete.
          "writing the log", failure);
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
      long lastValidIndex =
          // Read firstStaleIndex before the flush index. A finished truncation lowers the flush
          // index and then clears firstStaleIndex, so the other order could miss both.
          firstStaleIndex - 1;
      return Math.min(lastValidIndex, flushed.get());
    }

    @Override
    public boolean updateIncreasingly(long index, Consumer<Object> log) {
      Object segment = openSegment.get();
      if (segment != lastSegment) {
        fsyncRoll(segment != null);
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
      fsyncNewEnd(index);
      lowerDurableIndex(index);
      boolean changed = flushed.setUnconditionally(index, log);
      onTruncateDone();
      return changed;
    }
  }
}
