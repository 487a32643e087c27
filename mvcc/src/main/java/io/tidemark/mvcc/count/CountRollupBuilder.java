package io.tidemark.mvcc.count;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.rocksdb.Threads;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.StoreState;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Builds the runs of finished revisions in the background, each level out of the one below. A run
 * is used only when its mark is written, with it or after it, so that an interrupted one is simply
 * built again. Counts are right whatever is built; without runs they read more rows.
 *
 * <p>Owner of the marks and of thread {@code tidemark-count-<member>}. It only writes rows that
 * nobody else writes, so it needs no coordination with the apply thread.
 */
public final class CountRollupBuilder implements AutoCloseable {
  // A look-back reads up to so many single revisions; waking up for each run would cost more.
  private static final int ROLLUPS_PER_WAKEUP = 4;
  private static final int MAX_BATCH_BYTES = 256 * 1024;

  private final RocksDbBackend backend;
  private final CountIndexConfig indexConfig;
  private final Supplier<StoreState> stateSupplier;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final Object lock = new Object();
  private CountRollupProgress progress;
  private SerializedWriteBatch batch = new SerializedWriteBatch(1024);

  @GuardedBy("lock")
  private long wakeAtRevision;

  @GuardedBy("lock")
  private long revision;

  @GuardedBy("lock")
  private long builtRevision;

  private volatile boolean stopped;

  public CountRollupBuilder(
      RocksDbBackend backend,
      Supplier<StoreState> stateSupplier,
      String memberName,
      Consumer<Throwable> failureHandler) {
    this.backend = backend;
    this.indexConfig = backend.countIndexConfig();
    this.stateSupplier = stateSupplier;
    this.failureHandler = failureHandler;
    this.progress =
        CountRollupProgress.decode(
            indexConfig, backend.get(ColumnFamily.META, CountRollupProgress.key()));
    this.thread = new Thread(this::run, "tidemark-count-" + memberName);
    this.thread.setDaemon(true);
  }

  public void start() {
    thread.start();
  }

  /**
   * Keys came or went by revision {@code newest}; overwrites leave nothing to add up. Thread:
   * apply; never blocks.
   */
  public void onRevisionAdvanced(long newest) {
    synchronized (lock) {
      revision = newest;
      if (newest >= wakeAtRevision) {
        lock.notifyAll();
      }
    }
  }

  /** For tests: blocks until everything up to {@code newest} that makes a run is built. */
  public void awaitBuilt(long newest) throws InterruptedException {
    synchronized (lock) {
      wakeAtRevision = 0;
      lock.notifyAll();
      while (builtRevision < newest && !stopped) {
        lock.wait();
      }
    }
  }

  private void run() {
    try {
      deleteIncompleteRollups();
      while (awaitRevisions()) {
        StoreState now = stateSupplier.get();
        build(now);
        synchronized (lock) {
          builtRevision = now.revision();
          lock.notifyAll();
        }
      }
    } catch (RuntimeException | Error e) {
      failureHandler.accept(e);
    }
  }

  /** What a run that was never finished has left would be in the way of the finished one. */
  private void deleteIncompleteRollups() {
    for (int level = 1; level <= indexConfig.levels(); level++) {
      byte[] from = CountKeyCodec.rollupKey(level, progress.builtUpTo(level));
      byte[] end = CountKeyCodec.rollupKey(level, Long.MAX_VALUE);
      try (RowIterator iterator = backend.newIterator(ColumnFamily.COUNT, null, from, end, false)) {
        if (iterator.isValid()) {
          batch.deleteRange(backend.columnFamilyId(ColumnFamily.COUNT), from, end);
        }
      }
    }
    write();
  }

  private boolean awaitRevisions() {
    synchronized (lock) {
      while (!stopped && revision < wakeAtRevision) {
        try {
          lock.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return false;
        }
      }
      wakeAtRevision = revision + (long) ROLLUPS_PER_WAKEUP * indexConfig.level1Revisions();
      return !stopped;
    }
  }

  private void build(StoreState now) {
    long complete = now.revision() + 1;
    for (int level = 1; level <= indexConfig.levels() && !stopped; level++) {
      long stop = indexConfig.floorRollupStart(level, complete);
      // A run with the compact revision inside can't be asked for: only later changes matter.
      long oldest = indexConfig.ceilingRollupStart(level, Math.max(0, now.compactRevision() + 1));
      long at = Math.max(progress.builtUpTo(level), oldest);
      while (at < stop && !stopped) {
        boolean empty = !buildRollup(level, at);
        at += indexConfig.revisionsPerRollup(level);
        if (empty) {
          at =
              nextNonEmptyRollup(
                  level, at, stop); // to look for it after each run would cost a fifth of all
        }
        recordProgress(level, at);
        writeIfFull();
      }
      recordProgress(level, Math.min(at, stop));
      complete = progress.builtUpTo(level);
      write();
    }
  }

  /** First run from {@code at} on that isn't empty; {@code stop} if there is none below. */
  private long nextNonEmptyRollup(int level, long at, long stop) {
    if (at >= stop) {
      return at;
    }
    byte[] from = CountKeyCodec.rollupKey(level - 1, at);
    byte[] end = CountKeyCodec.rollupKey(level - 1, stop);
    try (RowIterator iterator = backend.newIterator(ColumnFamily.COUNT, null, from, end, false)) {
      return iterator.isValid()
          ? indexConfig.floorRollupStart(level, CountKeyCodec.rollupStartRevision(iterator.key()))
          : stop;
    }
  }

  /** Builds one run; false if nothing is in it. */
  private boolean buildRollup(int level, long first) {
    CountRollupRowWriter writer =
        new CountRollupRowWriter(
            level,
            (key, value) -> {
              batch.put(backend.columnFamilyId(ColumnFamily.COUNT), key, value);
              writeIfFull();
            });
    CountRollupMerger merger = new CountRollupMerger(backend, level, first, () -> stopped);
    boolean found = merger.mergeInto((key, delta) -> writer.add(first, key, delta));
    writer.finish();
    return found;
  }

  // Rows that are written without their mark don't exist yet.
  private void writeIfFull() {
    if (batch.size() > MAX_BATCH_BYTES) {
      write();
    }
  }

  private void recordProgress(int level, long built) {
    if (stopped || built <= progress.builtUpTo(level)) {
      return;
    }
    progress = progress.with(level, built);
    batch.put(
        backend.columnFamilyId(ColumnFamily.META), CountRollupProgress.key(), progress.encode());
  }

  /** Nothing once stopped: the run that is under way then may lack keys. */
  private void write() {
    if (stopped || batch.isEmpty()) {
      return;
    }
    backend.write(batch.toBytes());
    batch = new SerializedWriteBatch(1024);
  }

  /** Stops at the next key. Blocks for that. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    Threads.joinUninterruptibly(thread);
  }
}
