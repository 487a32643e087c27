package io.tidemark.raftcore.ratis.workaround;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.server.RaftServer;

/**
 * Lets Ratis install a snapshot only while the log worker has nothing to do.
 *
 * <p>An installation discards the worker's queue and resets its indexes (RATIS-2902). If the disk
 * is slow, the queue may hold the closing or opening of a segment, and the worker then fails on a
 * file that does not exist. Thread-safe.
 */
public final class LogWorkerDrain {
  private static final String PACKAGE = "server.raftlog.segmented.";
  private static final String SEGMENTS = PACKAGE + "SegmentedRaftLogCache$TruncationSegments";

  /** Frees the thread of a transfer whose sender has long given up. */
  private static final long TIMEOUT_SECONDS = 60;

  private final RaftServer.Division division;

  /** Appends share it, and an installation holds it alone. */
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  public LogWorkerDrain(RaftServer.Division division) {
    this.division = division;
  }

  /** Runs an append, unless a snapshot is being installed. Returns whether it ran. */
  public boolean tryAppend(Runnable append) {
    if (!lock.readLock().tryLock()) {
      return false;
    }
    try {
      append.run();
      return true;
    } finally {
      lock.readLock().unlock();
    }
  }

  /**
   * Runs an installation once the worker has written all entries. Blocks on disk I/O. Returns false
   * if the worker has failed or is stalled, and the installation did not run.
   */
  public boolean tryInstall(Runnable install) {
    try {
      if (!lock.writeLock().tryLock(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        return false;
      }
      try {
        enqueueBarrier().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        install.run();
        return true;
      } finally {
        lock.writeLock().unlock();
      }
    } catch (ExecutionException | TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** A purge of no segments is a task without an effect. */
  private CompletableFuture<?> enqueueBarrier() {
    Object worker = RatisReflection.getField(division.getRaftLog(), "fileLogWorker");
    Object none = RatisReflection.construct(SEGMENTS, "barrier", null, List.of());
    Object task =
        RatisReflection.method(PACKAGE + "SegmentedRaftLogWorker", "purge", none.getClass())
            .invoke(worker, none);
    return (CompletableFuture<?>) RatisReflection.getField(task, "future");
  }
}
