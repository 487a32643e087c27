package io.tidemark.mvcc.compaction;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.concurrent.DaemonThreads;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.function.Consumer;
import org.rocksdb.CompactRangeOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the disk space of deleted rows with a manual RocksDB compaction ({@code compactRange}).
 * This can take long, and no request waits for it.
 *
 * <p>Thread-safe. Owns the thread {@code tidemark-<member>-compact-range}. Requests that arrive
 * during a compaction are coalesced into one.
 */
final class ManualCompactionScheduler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ManualCompactionScheduler.class);

  private final RocksDbBackend backend;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final CompactRangeOptions options = new CompactRangeOptions();
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long requestedRevision;

  @GuardedBy("lock")
  private boolean stopped;

  ManualCompactionScheduler(
      RocksDbBackend backend, String memberName, Consumer<Throwable> failureHandler) {
    this.backend = backend;
    this.failureHandler = failureHandler;
    this.options.setExclusiveManualCompaction(false);
    this.thread = DaemonThreads.create("tidemark-" + memberName + "-compact-range", this::run);
  }

  void start() {
    thread.start();
  }

  /**
   * Requests a compaction that reclaims the space of the history deleted up to {@code
   * compactedRevision}.
   */
  void schedule(long compactedRevision) {
    synchronized (lock) {
      requestedRevision = compactedRevision;
      lock.notifyAll();
    }
  }

  private void run() {
    try {
      long done = 0;
      for (long next = awaitRequest(done); next > done; next = awaitRequest(done)) {
        compactColumnFamilies();
        done = next;
      }
    } catch (RuntimeException | Error e) {
      failureHandler.accept(e);
    }
  }

  /**
   * Waits for the next request and returns its revision, or {@code done} if the scheduler is
   * stopped.
   */
  private long awaitRequest(long done) {
    synchronized (lock) {
      while (!stopped && requestedRevision <= done) {
        try {
          lock.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return done;
        }
      }
      return stopped ? done : requestedRevision;
    }
  }

  /**
   * Rewrites the SST files without the deleted rows. Deleting the files of the range would be
   * faster, but it ignores snapshots, so an older view would see gaps in the history.
   */
  private void compactColumnFamilies() {
    backend.flush();
    try {
      backend.compactRange(ColumnFamily.EVENTS, options);
      backend.compactRange(ColumnFamily.HISTORY, options);
      backend.compactRange(ColumnFamily.COUNT, options);
    } catch (StorageException e) {
      // Only log the error. The usual cause is a disk too full to rewrite a file, which damages
      // nothing, and after a more serious error the next write fails anyway.
      LOG.warn(
          "RocksDB compactRange failed; disk space will be reclaimed at the next compaction", e);
    }
  }

  /** Cancels the running compaction and waits for the thread to exit. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    options.setCanceled(true);
    Uninterruptibles.joinUninterruptibly(thread);
    options.close();
  }
}
