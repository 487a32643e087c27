package io.tidemark.mvcc.compaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.Threads;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.function.Consumer;
import org.rocksdb.CompactRangeOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the space of removed rows back to the file system, which may take long and which nothing
 * waits for. Owner of thread {@code tidemark-<member>-reclaim}.
 *
 * <p>Only the newest wish counts: one that comes while a run is under way replaces an earlier one.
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
    this.thread = new Thread(this::run, "tidemark-" + memberName + "-reclaim");
    this.thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /**
   * Asks for the space of everything that the compaction up to {@code compactedRevision} removed.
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

  /** The next wish, or {@code done} when it is time to stop. */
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
   * Rewrites the files without what was removed. Dropping the files of the range at once would be
   * quicker, but takes no notice of snapshots: an older view would show history with holes.
   */
  private void compactColumnFamilies() {
    backend.flush();
    try {
      backend.compactRange(ColumnFamily.REV, options);
      backend.compactRange(ColumnFamily.HIST, options);
      backend.compactRange(ColumnFamily.COUNT, options);
    } catch (StorageException e) {
      // As a rule the disk is too full to rewrite a file. That harms nobody, and after any graver
      // fault the next write fails by itself.
      LOG.warn(
          "RocksDB compactRange failed; disk space will be reclaimed at the next compaction", e);
    }
  }

  /** Cancels the run that is under way and waits for its end. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    options.setCanceled(true);
    Threads.joinUninterruptibly(thread);
    options.close();
  }
}
