package io.tidemark.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.compaction.HistoryCompactor;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.count.CountRollupBuilder;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.CheckpointReader;
import io.tidemark.mvcc.rocksdb.FlushScheduler;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.txn.RecentWriteCache;
import io.tidemark.mvcc.txn.TxnBatchWriter;
import io.tidemark.mvcc.upgrade.StorageFormat;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Revisions over RocksDB.
 *
 * <p>One thread writes, the apply thread: {@link #begin}, {@link #advance} and everything on {@link
 * WriteTxn}. Everything else may be called from any thread. There is no log of its own: what was
 * not flushed is lost with the process, always as whole entries, and the caller replays its log
 * from {@link #applied()} on.
 *
 * <p>Throws {@link StorageException} when the storage engine fails; the store must not be used
 * further then.
 */
public final class MvccStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MvccStore.class);
  // An empty store isn't of size zero: clients divide by it.
  private static final long EMPTY_BYTES = 16 * 1024;

  private final Path directory;
  private final RocksDbBackend engine;
  private final ReadOptions applyReads;
  private final HistoryCompactor sweeper;
  private final boolean resumedCompaction;
  private final FlushScheduler flushes;
  private final CountRollupBuilder runs;
  private final AtomicLong openViews = new AtomicLong();
  private final Object lifecycle = new Object();

  @GuardedBy("lifecycle")
  private @Nullable SharedSnapshot shared;

  @GuardedBy("lifecycle")
  private boolean closed;

  private volatile StoreState state;
  private volatile @Nullable Throwable fault;

  // Apply thread.
  private final CountBucketWriter buckets;
  private final RecentWriteCache latest = new RecentWriteCache();
  private final SerializedWriteBatch rows = new SerializedWriteBatch(4096);
  private @Nullable WriteTxn open;

  private MvccStore(
      Path directory,
      RocksDbBackend engine,
      MvccLimits limits,
      String member,
      CompactionListener listener) {
    this.directory = directory;
    this.engine = engine;
    this.state = readState(engine);
    this.runs = new CountRollupBuilder(engine, () -> state, member, this::failed);
    this.buckets = new CountBucketWriter(engine);
    this.flushes = new FlushScheduler(engine, limits, member, this::failed);
    // Last what has native objects: a row that can't be read leaves none behind.
    this.sweeper =
        new HistoryCompactor(engine, limits, readSweep(engine), member, listener, this::failed);
    this.resumedCompaction = sweeper.state().swept() < state.compactRevision();
    this.applyReads = new ReadOptions();
  }

  /** As {@link #open(Path, MvccLimits, String)}, for a store that belongs to no member. */
  public static MvccStore open(Path directory, MvccLimits limits) {
    return open(directory, limits, "store");
  }

  /**
   * Opens the store in {@code directory}, which is made if it isn't there, and starts its threads.
   * Blocks on the disk for a time that doesn't depend on the number of keys.
   *
   * @param member names the threads: {@code tidemark-<member>-<role>}
   */
  public static MvccStore open(Path directory, MvccLimits limits, String member) {
    return open(directory, limits, member, CompactionListener.NONE);
  }

  /** Opens the store like {@link #open(Path, MvccLimits, String)}, with a compaction listener. */
  public static MvccStore open(
      Path directory, MvccLimits limits, String member, CompactionListener listener) {
    return opened(
        directory,
        RocksDbBackend.open(directory, limits, CountIndexConfig.DEFAULT),
        limits,
        member,
        listener);
  }

  /**
   * As above, but its files stay as they are until {@link #mergeFiles}: merging some hundred MB can
   * wait, who starts the store for others can't. Reads take longer the longer that is.
   */
  public static MvccStore openUnmerged(
      Path directory, MvccLimits limits, String member, CompactionListener listener) {
    return opened(
        directory,
        RocksDbBackend.open(directory, limits, CountIndexConfig.DEFAULT, false),
        limits,
        member,
        listener);
  }

  /** For tests, which want small shapes. */
  static MvccStore open(Path directory, MvccLimits limits, String member, CountIndexConfig shape) {
    return opened(
        directory,
        RocksDbBackend.open(directory, limits, shape),
        limits,
        member,
        CompactionListener.NONE);
  }

  private static MvccStore opened(
      Path directory,
      RocksDbBackend engine,
      MvccLimits limits,
      String member,
      CompactionListener listener) {
    try {
      StorageFormat.check(engine, directory);
      MvccStore store = new MvccStore(directory, engine, limits, member, listener);
      store.sweeper.start(store.state.compactRevision());
      store.flushes.start();
      store.runs.start();
      return store;
    } catch (RuntimeException e) {
      engine.release();
      throw e;
    }
  }

  /** Position of the last entry this store contains. */
  public AppliedPosition applied() {
    return state.applied();
  }

  /** Newest readable revision; 1 for an empty store. */
  public long revision() {
    return state.revision();
  }

  /** Oldest readable revision; -1 when never compacted. */
  public long compactRevision() {
    return state.compactRevision();
  }

  /** A view of what is committed; the caller closes it. Views of one state share one snapshot. */
  public ReadView view() {
    synchronized (lifecycle) {
      requireOpen();
      SharedSnapshot current = shared;
      if (current == null || !current.reader().state().equals(state) || !current.retain()) {
        current = SharedSnapshot.take(engine);
        shared = current;
      }
      return new ReadView(current, openViews);
    }
  }

  /** The number of views that are open now. */
  public long openViews() {
    return openViews.get();
  }

  /** The number of key versions that physical compaction has removed since the last call. */
  public long takeCompactedVersions() {
    return sweeper.takeRemovedVersions();
  }

  /** Begins the entry at {@code index}, which must be newer than what is applied. Thread: apply. */
  public WriteTxn begin(long term, long index) {
    checkNext(index);
    WriteTxn batch =
        new WriteTxn(this, new StoreReader(engine, null, applyReads, state), term, index);
    open = batch;
    return batch;
  }

  /** Moves the position over an entry without commands. Thread: apply. */
  public void advance(long term, long index) {
    checkNext(index);
    StoreState now = state;
    StoreState next =
        new StoreState(term, index, now.revision(), now.compactRevision(), now.writtenBytes());
    write(next, rows(), 0);
  }

  /** Brings everything committed so far to disk. Blocks. */
  public void flush() {
    withEngine(flushes::flush);
  }

  /**
   * Flushes, then makes a copy of the store in {@code target}, which must not exist, mostly of hard
   * links. Blocks; reads and writes go on.
   *
   * @return the position inside the finished copy
   */
  public AppliedPosition checkpoint(Path target) {
    withEngine(
        () -> {
          flushes.flush();
          engine.checkpoint(target);
        });
    return positionOf(target);
  }

  /** The position inside a copy that {@link #checkpoint} made; leaves the copy as it is. */
  public static AppliedPosition positionOf(Path checkpointDirectory) {
    return CheckpointReader.read(checkpointDirectory);
  }

  /**
   * Size of all keys and values the store holds, superseded ones that aren't removed yet included,
   * and the small rows that go with each change.
   */
  public long logicalBytes() {
    return EMPTY_BYTES + Math.max(0, state.writtenBytes() - sweeper.state().removedBytes());
  }

  /**
   * Memory that the store takes outside the heap, within what {@link MvccLimits} give it; 0 once
   * closed. Any thread.
   */
  public long memoryBytes() {
    if (!engine.retain()) {
      return 0;
    }
    try {
      return engine.memoryBytes();
    } finally {
      engine.release();
    }
  }

  /** As {@link #logicalBytes()}, less what the running compaction has already given up. */
  public long logicalBytesInUse() {
    return Math.max(EMPTY_BYTES, logicalBytes() - sweeper.state().doomedBytes());
  }

  /**
   * Completes when everything that compaction up to {@code revision} made superfluous is removed.
   * Completes on a thread of the store, so continue elsewhere; fails when the work fails or the
   * store is closed first.
   */
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return sweeper.swept(revision);
  }

  /** Whether a physical compaction was unfinished when the store was opened. */
  public boolean resumedCompaction() {
    return resumedCompaction;
  }

  /**
   * Completes when the files are released: with close, or with the last view that is still open.
   */
  public CompletableFuture<Void> released() {
    return engine.released().copy();
  }

  /**
   * Stops the threads, flushes and closes. Blocks for that. Views that are still open stay usable
   * and keep the files open.
   */
  @Override
  public void close() {
    close(true);
  }

  /** As if the process had been killed: what isn't flushed is lost. */
  public void closeWithoutFlush() {
    close(false);
  }

  /**
   * Merges files in the background from now on, if that isn't so already. Nothing to do once
   * closed. Blocks on the disk.
   */
  public void mergeFiles() {
    if (engine.retain()) {
      try {
        engine.mergeFiles();
      } catch (StorageException e) {
        // They are merged all the same; if the store is broken, the next write will say so.
        LOG.atWarn()
            .addKeyValue("path", directory)
            .setCause(e)
            .log("failed to persist RocksDB options");
      } finally {
        engine.release();
      }
    }
  }

  /**
   * For a process that ends before this is closed: its exit would wait for what the engine does in
   * the background, a compaction of gigabytes perhaps. Writes may fail from now on. Any thread.
   */
  public void endBackgroundWork() {
    engine.endBackgroundWork();
  }

  private void close(boolean flush) {
    synchronized (lifecycle) {
      if (closed) {
        return;
      }
      closed = true;
    }
    engine.unpace();
    sweeper.close();
    runs.close();
    flushes.close();
    try {
      if (!flush) {
        engine.forgetUnflushedOnClose();
      } else if (fault == null) {
        engine.flush();
      }
    } finally {
      applyReads.close();
      engine.release();
    }
  }

  void commit(WriteTxn batch, StoreState next, TxnBatchWriter rows, int commands) {
    if (open != batch) {
      throw new IllegalStateException("another entry is under way");
    }
    open = null;
    boolean compacted = next.compactRevision() != state.compactRevision();
    write(next, rows, commands);
    if (compacted) {
      sweeper.compacted(next.compactRevision());
    }
  }

  void discard(WriteTxn batch) {
    if (open == batch) {
      open = null;
    }
  }

  private void write(StoreState next, TxnBatchWriter rows, int commands) {
    Throwable earlier = fault;
    if (earlier != null) {
      throw new StorageException("the store has failed before", earlier);
    }
    long bytes = rows.write(next);
    state = next;
    flushes.written(bytes, commands);
    if (rows.hasTurnover()) {
      runs.advanced(next.revision());
    }
  }

  private void checkNext(long index) {
    if (open != null) {
      throw new IllegalStateException("another entry is under way");
    }
    if (index <= state.index()) {
      throw new IllegalArgumentException(
          "entry " + index + " comes after entry " + state.index() + " was applied");
    }
  }

  private void withEngine(Runnable action) {
    synchronized (lifecycle) {
      requireOpen();
      engine.retain();
    }
    try {
      action.run();
    } finally {
      engine.release();
    }
  }

  @GuardedBy("lifecycle")
  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the store is closed");
    }
  }

  private void failed(Throwable e) {
    LOG.atError().addKeyValue("path", directory).setCause(e).log("background storage task failed");
    fault = e;
  }

  private static StoreState readState(RocksDbBackend engine) {
    byte[] row = engine.get(ColumnFamily.META, StoreState.key());
    return row == null ? StoreState.INITIAL : StoreState.decode(row);
  }

  private static CompactionState readSweep(RocksDbBackend engine) {
    byte[] row = engine.get(ColumnFamily.META, CompactionState.key());
    return row == null ? CompactionState.INITIAL : CompactionState.decode(row);
  }

  /** Thread: apply. */
  CountBucketWriter buckets() {
    return buckets;
  }

  /** For what one entry writes, empty. Thread: apply. */
  TxnBatchWriter rows() {
    return new TxnBatchWriter(engine, rows);
  }

  /** Thread: apply. */
  RecentWriteCache latest() {
    return latest;
  }

  /** For tests. */
  CountRollupBuilder runs() {
    return runs;
  }

  /** For tests. */
  RocksDbBackend engine() {
    return engine;
  }

  /** For tests. */
  FlushScheduler flushes() {
    return flushes;
  }
}
