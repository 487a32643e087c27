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
  private static final int RUNS_AT_ONCE = 4;
  private static final int WRITE_BYTES = 256 * 1024;

  private final RocksDbBackend engine;
  private final CountIndexConfig shape;
  private final Supplier<StoreState> states;
  private final Consumer<Throwable> faults;
  private final Thread thread;
  private final Object lock = new Object();
  private CountRollupProgress marks;
  private SerializedWriteBatch batch = new SerializedWriteBatch(1024);

  @GuardedBy("lock")
  private long wakeAt;

  @GuardedBy("lock")
  private long revision;

  @GuardedBy("lock")
  private long finished;

  private volatile boolean stopped;

  public CountRollupBuilder(
      RocksDbBackend engine,
      Supplier<StoreState> states,
      String member,
      Consumer<Throwable> faults) {
    this.engine = engine;
    this.shape = engine.shape();
    this.states = states;
    this.faults = faults;
    this.marks =
        CountRollupProgress.decode(shape, engine.get(ColumnFamily.META, CountRollupProgress.key()));
    this.thread = new Thread(this::run, "tidemark-count-" + member);
    this.thread.setDaemon(true);
  }

  public void start() {
    thread.start();
  }

  /**
   * Keys came or went by revision {@code newest}; overwrites leave nothing to add up. Thread:
   * apply; never blocks.
   */
  public void advanced(long newest) {
    synchronized (lock) {
      revision = newest;
      if (newest >= wakeAt) {
        lock.notifyAll();
      }
    }
  }

  /** For tests: blocks until everything up to {@code newest} that makes a run is built. */
  public void awaitBuilt(long newest) throws InterruptedException {
    synchronized (lock) {
      wakeAt = 0;
      lock.notifyAll();
      while (finished < newest && !stopped) {
        lock.wait();
      }
    }
  }

  private void run() {
    try {
      removeUnmarked();
      while (awaitRevisions()) {
        StoreState now = states.get();
        build(now);
        synchronized (lock) {
          finished = now.revision();
          lock.notifyAll();
        }
      }
    } catch (RuntimeException | Error e) {
      faults.accept(e);
    }
  }

  /** What a run that was never finished has left would be in the way of the finished one. */
  private void removeUnmarked() {
    for (int level = 1; level <= shape.levels(); level++) {
      byte[] from = CountKeyCodec.runKey(level, marks.built(level));
      byte[] end = CountKeyCodec.runKey(level, Long.MAX_VALUE);
      try (RowIterator scan = engine.scan(ColumnFamily.COUNT, null, from, end, false)) {
        if (scan.valid()) {
          batch.deleteRange(engine.familyId(ColumnFamily.COUNT), from, end);
        }
      }
    }
    write();
  }

  private boolean awaitRevisions() {
    synchronized (lock) {
      while (!stopped && revision < wakeAt) {
        try {
          lock.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return false;
        }
      }
      wakeAt = revision + (long) RUNS_AT_ONCE * shape.firstRun();
      return !stopped;
    }
  }

  private void build(StoreState now) {
    long complete = now.revision() + 1;
    for (int level = 1; level <= shape.levels() && !stopped; level++) {
      long stop = shape.runOf(level, complete);
      // A run with the compact revision inside can't be asked for: only later changes matter.
      long oldest = shape.runFrom(level, Math.max(0, now.compactRevision() + 1));
      long at = Math.max(marks.built(level), oldest);
      while (at < stop && !stopped) {
        boolean empty = !one(level, at);
        at += shape.revisions(level);
        if (empty) {
          at = next(level, at, stop); // to look for it after each run would cost a fifth of all
        }
        mark(level, at);
        writeIfLarge();
      }
      mark(level, Math.min(at, stop));
      complete = marks.built(level);
      write();
    }
  }

  /** First run from {@code at} on that isn't empty; {@code stop} if there is none below. */
  private long next(int level, long at, long stop) {
    if (at >= stop) {
      return at;
    }
    byte[] from = CountKeyCodec.runKey(level - 1, at);
    byte[] end = CountKeyCodec.runKey(level - 1, stop);
    try (RowIterator scan = engine.scan(ColumnFamily.COUNT, null, from, end, false)) {
      return scan.valid() ? shape.runOf(level, CountKeyCodec.runFirst(scan.key())) : stop;
    }
  }

  /** Builds one run; false if nothing is in it. */
  private boolean one(int level, long first) {
    CountRollupRowWriter rows =
        new CountRollupRowWriter(
            level,
            (key, value) -> {
              batch.put(engine.familyId(ColumnFamily.COUNT), key, value);
              writeIfLarge();
            });
    CountRollupMerger merge = new CountRollupMerger(engine, level, first, () -> stopped);
    boolean found = merge.into((key, net) -> rows.add(first, key, net));
    rows.finish();
    return found;
  }

  // Rows that are written without their mark don't exist yet.
  private void writeIfLarge() {
    if (batch.size() > WRITE_BYTES) {
      write();
    }
  }

  private void mark(int level, long built) {
    if (stopped || built <= marks.built(level)) {
      return;
    }
    marks = marks.with(level, built);
    batch.put(engine.familyId(ColumnFamily.META), CountRollupProgress.key(), marks.encode());
  }

  /** Nothing once stopped: the run that is under way then may lack keys. */
  private void write() {
    if (stopped || batch.isEmpty()) {
      return;
    }
    engine.write(batch.toBytes());
    batch = new SerializedWriteBatch(1024);
  }

  /** Stops at the next key. Blocks for that. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    Threads.join(thread);
  }
}
