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
import io.tidemark.mvcc.txn.DeferredDeletionRunner;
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
  private static final long EMPTY_STORE_BYTES = 16 * 1024;

  private static final long DELETION_BATCH_BYTES = 1 << 20;

  private final Path directory;
  private final RocksDbBackend backend;
  private final ReadOptions applyReadOptions;
  private final HistoryCompactor compactor;
  private final boolean resumedCompaction;
  private final FlushScheduler flushScheduler;
  private final CountRollupBuilder rollupBuilder;
  private final AtomicLong openViews = new AtomicLong();
  private final Object lifecycleLock = new Object();

  /** Held while RocksDB is ahead of {@link #state} because deferred deletions are running. */
  private final Object deletionLock = new Object();

  @GuardedBy("lifecycleLock")
  private @Nullable SharedSnapshot sharedSnapshot;

  @GuardedBy("lifecycleLock")
  private boolean closed;

  private volatile StoreState state;
  private volatile @Nullable Throwable failure;

  // Apply thread.
  private final CountBucketWriter bucketWriter;
  private final RecentWriteCache recentWrites = new RecentWriteCache();
  private final SerializedWriteBatch writeBatch = new SerializedWriteBatch(4096);
  private @Nullable WriteTxn activeTxn;
  private long maxSupersededBytes = WriteTxn.MAX_SUPERSEDED_BYTES;
  private long deletionBatchBytes = DELETION_BATCH_BYTES;
  private Runnable onDeletionBatch = () -> {};

  private MvccStore(
      Path directory,
      RocksDbBackend backend,
      MvccLimits limits,
      String memberName,
      CompactionListener listener) {
    this.directory = directory;
    this.backend = backend;
    this.state = readState(backend);
    this.rollupBuilder =
        new CountRollupBuilder(backend, () -> state, memberName, this::onBackgroundFailure);
    this.bucketWriter = new CountBucketWriter(backend);
    this.flushScheduler =
        new FlushScheduler(backend, limits, memberName, this::onBackgroundFailure);
    // Last what has native objects: a row that can't be read leaves none behind.
    this.compactor =
        new HistoryCompactor(
            backend,
            limits,
            readCompactionState(backend),
            memberName,
            listener,
            this::onBackgroundFailure);
    this.resumedCompaction = compactor.state().finishedRevision() < state.compactRevision();
    this.applyReadOptions = new ReadOptions();
  }

  /** As {@link #open(Path, MvccLimits, String)}, for a store that belongs to no member. */
  public static MvccStore open(Path directory, MvccLimits limits) {
    return open(directory, limits, "store");
  }

  /**
   * Opens the store in {@code directory}, which is made if it isn't there, and starts its threads.
   * Blocks on the disk for a time that doesn't depend on the number of keys, unless it has to
   * finish a large deletion.
   *
   * @param memberName names the threads: {@code tidemark-<member>-<role>}
   */
  public static MvccStore open(Path directory, MvccLimits limits, String memberName) {
    return open(directory, limits, memberName, CompactionListener.NONE);
  }

  /** Opens the store like {@link #open(Path, MvccLimits, String)}, with a compaction listener. */
  public static MvccStore open(
      Path directory, MvccLimits limits, String memberName, CompactionListener listener) {
    return create(
        directory,
        RocksDbBackend.open(directory, limits, CountIndexConfig.DEFAULT),
        limits,
        memberName,
        listener);
  }

  /**
   * As above, but its files stay as they are until {@link #enableAutoCompaction}: merging some
   * hundred MB can wait, who starts the store for others can't. Reads take longer the longer that
   * is.
   */
  public static MvccStore openWithoutAutoCompaction(
      Path directory, MvccLimits limits, String memberName, CompactionListener listener) {
    return create(
        directory,
        RocksDbBackend.open(directory, limits, CountIndexConfig.DEFAULT, false),
        limits,
        memberName,
        listener);
  }

  /** For tests, which want small shapes. */
  static MvccStore open(
      Path directory, MvccLimits limits, String memberName, CountIndexConfig indexConfig) {
    return create(
        directory,
        RocksDbBackend.open(directory, limits, indexConfig),
        limits,
        memberName,
        CompactionListener.NONE);
  }

  private static MvccStore create(
      Path directory,
      RocksDbBackend backend,
      MvccLimits limits,
      String memberName,
      CompactionListener listener) {
    try {
      StorageFormat.checkOrUpgrade(backend, directory);
      MvccStore store = new MvccStore(directory, backend, limits, memberName, listener);
      store.state = store.runDeferredDeletions(store.state);
      store.compactor.start(store.state.compactRevision());
      store.flushScheduler.start();
      store.rollupBuilder.start();
      return store;
    } catch (RuntimeException e) {
      backend.release();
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
    synchronized (lifecycleLock) {
      ensureOpen();
      SharedSnapshot current = sharedSnapshot;
      if (current == null || !current.reader().state().equals(state) || !current.retain()) {
        current = SharedSnapshot.create(backend);
        sharedSnapshot = current;
      }
      return new ReadView(current, openViews);
    }
  }

  /** The number of views that are open now. */
  public long openViews() {
    return openViews.get();
  }

  /** The number of key versions that physical compaction has removed since the last call. */
  public long getAndResetCompactedVersions() {
    return compactor.getAndResetRemovedVersions();
  }

  /** Begins the entry at {@code index}, which must be newer than what is applied. Thread: apply. */
  public WriteTxn begin(long term, long index) {
    checkNextIndex(index);
    WriteTxn txn =
        new WriteTxn(
            this,
            new StoreReader(backend, null, applyReadOptions, state),
            term,
            index,
            maxSupersededBytes);
    activeTxn = txn;
    return txn;
  }

  /** Moves the position over an entry without commands. Thread: apply. */
  public void advance(long term, long index) {
    checkNextIndex(index);
    StoreState now = state;
    StoreState next =
        new StoreState(term, index, now.revision(), now.compactRevision(), now.writtenBytes());
    write(next, newBatchWriter(), 0, false);
  }

  /** Brings everything committed so far to disk. Blocks. */
  public void flush() {
    withBackend(flushScheduler::flush);
  }

  /**
   * Flushes, then makes a copy of the store in {@code target}, which must not exist, mostly of hard
   * links. Blocks; reads and writes go on.
   *
   * @return the position inside the finished copy
   */
  public AppliedPosition checkpoint(Path target) {
    withBackend(
        () -> {
          flushScheduler.flush();
          backend.checkpoint(target);
        });
    synchronized (deletionLock) {
      // A copy made during a deferred deletion is complete, but its position is not applied yet.
      return positionOf(target);
    }
  }

  /** The position inside a copy that {@link #checkpoint} made; leaves the copy as it is. */
  public static AppliedPosition positionOf(Path checkpointDirectory) {
    return CheckpointReader.readPosition(checkpointDirectory);
  }

  /**
   * Size of all keys and values the store holds, superseded ones that aren't removed yet included,
   * and the small rows that go with each change.
   */
  public long logicalBytes() {
    return EMPTY_STORE_BYTES + Math.max(0, state.writtenBytes() - compactor.state().removedBytes());
  }

  /**
   * Memory that the store takes outside the heap, within what {@link MvccLimits} give it; 0 once
   * closed. Any thread.
   */
  public long memoryBytes() {
    if (!backend.retain()) {
      return 0;
    }
    try {
      return backend.memoryBytes();
    } finally {
      backend.release();
    }
  }

  /** As {@link #logicalBytes()}, less what the running compaction has already given up. */
  public long logicalBytesInUse() {
    return Math.max(EMPTY_STORE_BYTES, logicalBytes() - compactor.state().pendingDeleteBytes());
  }

  /**
   * Completes when everything that compaction up to {@code revision} made superfluous is removed.
   * Completes on a thread of the store, so continue elsewhere; fails when the work fails or the
   * store is closed first.
   */
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return compactor.whenCompacted(revision);
  }

  /** Whether a physical compaction was unfinished when the store was opened. */
  public boolean resumedCompaction() {
    return resumedCompaction;
  }

  /**
   * Completes when the files are released: with close, or with the last view that is still open.
   */
  public CompletableFuture<Void> released() {
    return backend.released().copy();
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
  public void enableAutoCompaction() {
    if (backend.retain()) {
      try {
        backend.enableAutoCompaction();
      } catch (StorageException e) {
        // They are merged all the same; if the store is broken, the next write will say so.
        LOG.atWarn()
            .addKeyValue("path", directory)
            .setCause(e)
            .log("failed to persist RocksDB options");
      } finally {
        backend.release();
      }
    }
  }

  /**
   * For a process that ends before this is closed: its exit would wait for what the engine does in
   * the background, a compaction of gigabytes perhaps. Writes may fail from now on. Any thread.
   */
  public void cancelBackgroundWork() {
    backend.cancelBackgroundWork();
  }

  private void close(boolean flush) {
    synchronized (lifecycleLock) {
      if (closed) {
        return;
      }
      closed = true;
    }
    backend.disableRateLimit();
    compactor.close();
    rollupBuilder.close();
    flushScheduler.close();
    try {
      if (!flush) {
        backend.avoidFlushDuringShutdown();
      } else if (failure == null) {
        backend.flush();
      }
    } finally {
      applyReadOptions.close();
      backend.release();
    }
  }

  void commit(
      WriteTxn txn,
      StoreState next,
      TxnBatchWriter writer,
      int commands,
      boolean hasDeferredDeletions) {
    if (activeTxn != txn) {
      throw new IllegalStateException("another entry is under way");
    }
    activeTxn = null;
    boolean compacted = next.compactRevision() != state.compactRevision();
    write(next, writer, commands, hasDeferredDeletions);
    if (compacted) {
      compactor.schedule(next.compactRevision());
    }
  }

  void discard(WriteTxn txn) {
    if (activeTxn == txn) {
      activeTxn = null;
    }
  }

  private void write(
      StoreState next, TxnBatchWriter writer, int commands, boolean hasDeferredDeletions) {
    Throwable previousFailure = failure;
    if (previousFailure != null) {
      throw new StorageException("the store has failed before", previousFailure);
    }
    if (hasDeferredDeletions) {
      // New views share this snapshot until the state changes, so none sees a partial deletion.
      // After a failure it stays open for the same reason.
      ReadView before = view();
      synchronized (deletionLock) {
        flushScheduler.recordWrite(writer.write(next), commands);
        state = runDeferredDeletions(next);
      }
      before.close();
    } else {
      long bytes = writer.write(next);
      state = next;
      flushScheduler.recordWrite(bytes, commands);
    }
    if (hasDeferredDeletions || writer.hasKeySetChanged()) {
      rollupBuilder.onRevisionAdvanced(next.revision());
    }
  }

  private StoreState runDeferredDeletions(StoreState committed) {
    return new DeferredDeletionRunner(backend, bucketWriter, recentWrites, deletionBatchBytes)
        .run(
            committed,
            bytes -> {
              flushScheduler.recordWrite(bytes, 0);
              flushScheduler.flushIfBehind();
              onDeletionBatch.run();
            });
  }

  private void checkNextIndex(long index) {
    if (activeTxn != null) {
      throw new IllegalStateException("another entry is under way");
    }
    if (index <= state.index()) {
      throw new IllegalArgumentException(
          "entry " + index + " comes after entry " + state.index() + " was applied");
    }
  }

  private void withBackend(Runnable action) {
    synchronized (lifecycleLock) {
      ensureOpen();
      backend.retain();
    }
    try {
      action.run();
    } finally {
      backend.release();
    }
  }

  @GuardedBy("lifecycleLock")
  private void ensureOpen() {
    if (closed) {
      throw new IllegalStateException("the store is closed");
    }
  }

  private void onBackgroundFailure(Throwable e) {
    LOG.atError().addKeyValue("path", directory).setCause(e).log("background storage task failed");
    failure = e;
  }

  private static StoreState readState(RocksDbBackend backend) {
    byte[] row = backend.get(ColumnFamily.META, StoreState.key());
    return row == null ? StoreState.INITIAL : StoreState.decode(row);
  }

  private static CompactionState readCompactionState(RocksDbBackend backend) {
    byte[] row = backend.get(ColumnFamily.META, CompactionState.key());
    return row == null ? CompactionState.INITIAL : CompactionState.decode(row);
  }

  /** Thread: apply. */
  CountBucketWriter bucketWriter() {
    return bucketWriter;
  }

  /** For what one entry writes, empty. Thread: apply. */
  TxnBatchWriter newBatchWriter() {
    return new TxnBatchWriter(backend, writeBatch);
  }

  /** Thread: apply. */
  RecentWriteCache recentWrites() {
    return recentWrites;
  }

  /** For tests: defers deletions early, runs them in small batches, and reports each batch. */
  void setDeletionLimits(long supersededBytes, long batchBytes, Runnable onBatch) {
    maxSupersededBytes = supersededBytes;
    deletionBatchBytes = batchBytes;
    onDeletionBatch = onBatch;
  }

  /** For tests. */
  CountRollupBuilder rollupBuilder() {
    return rollupBuilder;
  }

  /** For tests. */
  RocksDbBackend backend() {
    return backend;
  }

  /** For tests. */
  FlushScheduler flushScheduler() {
    return flushScheduler;
  }
}
