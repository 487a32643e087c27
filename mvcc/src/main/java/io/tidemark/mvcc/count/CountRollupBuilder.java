package io.tidemark.mvcc.count;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Builds rollups in the background, so that keys can be counted at a past revision without reading
 * every later revision. A rollup lists the keys that were created or deleted in an interval of
 * revisions. Level 0 covers one revision, and each higher level merges several rollups of the level
 * below.
 *
 * <p>Readers use a rollup only once {@link CountRollupProgress} covers it. The progress is written
 * with or after the rollup's rows, so an interrupted rollup is simply rebuilt. Counts are correct
 * without rollups, but read more rows.
 *
 * <p>Owns the progress row and the thread {@code tidemark-count-<member>}. No other thread writes
 * these rows, so it needs no coordination with the apply thread.
 */
public final class CountRollupBuilder implements AutoCloseable {
  // The thread wakes only when this many level 1 rollups can be built, because wakeups are costly.
  // Until then, counts at a past revision read those revisions one by one.
  private static final int ROLLUPS_PER_WAKEUP = 4;
  private static final int MAX_BATCH_BYTES = 256 * 1024;

  private final RocksDbBackend backend;
  private final CountIndexConfig indexConfig;
  private final LongSupplier storeRevision;
  private final LongSupplier compactedRevision;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final Object lock = new Object();
  private CountRollupProgress progress;
  private final RowBatch batch;

  @GuardedBy("lock")
  private long wakeAtRevision;

  @GuardedBy("lock")
  private long revision;

  @GuardedBy("lock")
  private long builtRevision;

  private volatile boolean stopped;

  /**
   * Creates a builder that has yet to be started.
   *
   * @param compactedRevision the target of physical compaction. It may lag the compact revision
   *     while a response still reads the revisions in between.
   */
  public CountRollupBuilder(
      RocksDbBackend backend,
      LongSupplier storeRevision,
      LongSupplier compactedRevision,
      String memberName,
      Consumer<Throwable> failureHandler) {
    this.backend = backend;
    this.indexConfig = backend.countIndexConfig();
    this.storeRevision = storeRevision;
    this.compactedRevision = compactedRevision;
    this.failureHandler = failureHandler;
    this.progress =
        CountRollupProgress.decode(
            indexConfig, backend.get(ColumnFamily.META, CountRollupProgress.key()));
    this.batch = backend.newBatch();
    this.thread = DaemonThreads.create("tidemark-count-" + memberName, this::run);
  }

  public void start() {
    thread.start();
  }

  /**
   * Signals that revisions up to {@code newest} created or deleted keys; overwrites need no call.
   * Called on the apply thread; never blocks.
   */
  public void onRevisionAdvanced(long newest) {
    synchronized (lock) {
      revision = newest;
      if (newest >= wakeAtRevision) {
        lock.notifyAll();
      }
    }
  }

  /** Visible for testing: blocks until all complete rollups up to {@code newest} are built. */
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
        long newest = storeRevision.getAsLong();
        build(newest, compactedRevision.getAsLong());
        synchronized (lock) {
          builtRevision = newest;
          lock.notifyAll();
        }
      }
    } catch (RuntimeException | Error e) {
      failureHandler.accept(e);
    }
  }

  /**
   * Deletes the rows that an interrupted build left beyond the recorded progress, because they
   * would mix with the rows of the next build.
   */
  private void deleteIncompleteRollups() {
    for (int level = 1; level <= indexConfig.levels(); level++) {
      byte[] from = CountKeyCodec.rollupKey(level, progress.builtUpTo(level));
      byte[] end = CountKeyCodec.rollupKey(level, Long.MAX_VALUE);
      try (RowIterator iterator = backend.newIterator(ColumnFamily.COUNT, null, from, end, false)) {
        if (iterator.isValid()) {
          batch.deleteRange(ColumnFamily.COUNT, from, end);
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

  private void build(long newest, long compacted) {
    long complete = newest + 1;
    for (int level = 1; level <= indexConfig.levels() && !stopped; level++) {
      long stop = indexConfig.floorRollupStart(level, complete);
      // Start after the compact revision: counting keys at a readable revision needs only the
      // changes after it.
      long oldest = indexConfig.ceilingRollupStart(level, Math.max(0, compacted + 1));
      long at = Math.max(progress.builtUpTo(level), oldest);
      while (at < stop && !stopped) {
        boolean empty = !buildRollup(level, at);
        at += indexConfig.revisionsPerRollup(level);
        if (empty) {
          // Seek past further empty intervals only after finding one; seeking after every rollup
          // would cost about 20% more.
          at = nextNonEmptyRollup(level, at, stop);
        }
        recordProgress(level, at);
        writeIfFull();
      }
      recordProgress(level, Math.min(at, stop));
      complete = progress.builtUpTo(level);
      write();
    }
  }

  /**
   * Returns the start revision of the first interval at or after {@code at} in which a key was
   * created or deleted, or {@code stop} if there is none before it.
   */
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

  /**
   * Builds the rollup that starts at revision {@code first}. Returns false if the level below has
   * no rows for its revisions, so that there is nothing to write.
   */
  private boolean buildRollup(int level, long first) {
    CountRollupRowWriter writer =
        new CountRollupRowWriter(
            level,
            (key, value) -> {
              batch.put(ColumnFamily.COUNT, key, value);
              writeIfFull();
            });
    CountRollupMerger merger = new CountRollupMerger(backend, level, first, () -> stopped);
    boolean found = merger.mergeInto((key, delta) -> writer.add(first, key, delta));
    writer.finish();
    return found;
  }

  // This may write only part of a rollup, which is safe: readers ignore its rows until the progress
  // row marks it as built.
  private void writeIfFull() {
    if (batch.sizeBytes() > MAX_BATCH_BYTES) {
      write();
    }
  }

  private void recordProgress(int level, long built) {
    if (stopped || built <= progress.builtUpTo(level)) {
      return;
    }
    progress = progress.with(level, built);
    batch.put(ColumnFamily.META, CountRollupProgress.key(), progress.encode());
  }

  /**
   * Writes the pending batch, unless the builder is stopped: the current rollup may then be missing
   * keys.
   */
  private void write() {
    if (stopped || batch.isEmpty()) {
      return;
    }
    backend.write(batch);
    batch.clear();
  }

  /** Stops the builder at the next key and waits for its thread to exit. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    Uninterruptibles.joinUninterruptibly(thread);
    batch.close();
  }
}
