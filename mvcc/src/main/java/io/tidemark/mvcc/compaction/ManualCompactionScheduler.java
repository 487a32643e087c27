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

  private final RocksDbBackend engine;
  private final Consumer<Throwable> faults;
  private final Thread thread;
  private final CompactRangeOptions how = new CompactRangeOptions();
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long wanted;

  @GuardedBy("lock")
  private boolean stopped;

  ManualCompactionScheduler(RocksDbBackend engine, String member, Consumer<Throwable> faults) {
    this.engine = engine;
    this.faults = faults;
    this.how.setExclusiveManualCompaction(false);
    this.thread = new Thread(this::run, "tidemark-" + member + "-reclaim");
    this.thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Asks for the space of everything that the compaction up to {@code swept} removed. */
  void reclaim(long swept) {
    synchronized (lock) {
      wanted = swept;
      lock.notifyAll();
    }
  }

  private void run() {
    try {
      long done = 0;
      for (long next = awaitWish(done); next > done; next = awaitWish(done)) {
        handBack();
        done = next;
      }
    } catch (RuntimeException | Error e) {
      faults.accept(e);
    }
  }

  /** The next wish, or {@code done} when it is time to stop. */
  private long awaitWish(long done) {
    synchronized (lock) {
      while (!stopped && wanted <= done) {
        try {
          lock.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return done;
        }
      }
      return stopped ? done : wanted;
    }
  }

  /**
   * Rewrites the files without what was removed. Dropping the files of the range at once would be
   * quicker, but takes no notice of snapshots: an older view would show history with holes.
   */
  private void handBack() {
    engine.flush();
    try {
      engine.compactFiles(ColumnFamily.REV, how);
      engine.compactFiles(ColumnFamily.HIST, how);
      engine.compactFiles(ColumnFamily.COUNT, how);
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
    how.setCanceled(true);
    Threads.join(thread);
    how.close();
  }
}
