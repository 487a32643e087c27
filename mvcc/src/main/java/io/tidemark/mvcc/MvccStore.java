package io.tidemark.mvcc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.log.LogPosition;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.compaction.HistoryCompactor;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.StorageStats;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.BatchedCommandCounter;
import io.tidemark.mvcc.rocksdb.FlushScheduler;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.StoreMetadata;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.txn.DeferredDeletionRunner;
import io.tidemark.mvcc.txn.RecentWriteCache;
import io.tidemark.mvcc.txn.TxnBatchWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A multi-version key-value store on RocksDB; the counterpart of etcd's {@code mvcc.store}.
 *
 * <p>Only the apply thread writes: it calls {@link #begin}, {@link #advance} and the methods of
 * {@link WriteTxn}. All other methods are thread-safe. RocksDB's WAL is disabled, so a crash loses
 * the unflushed entries, always as whole entries. The caller then replays the Raft log after {@link
 * #applied()}.
 *
 * <p>Methods throw {@link StorageException} if RocksDB fails; the store must not be used
 * afterwards.
 */
public final class MvccStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MvccStore.class);

  /** Added to the reported database size so that it is never zero, because clients divide by it. */
  public static final long EMPTY_STORE_BYTES = 16 * 1024;

  private static final long DELETION_BATCH_BYTES = 1 << 20;

  private final Path directory;
  private final MemoryBudget.Heap heap;
  private final RocksDbBackend backend;
  private final BatchedCommandCounter batchedCommands;
  private final ReadOptions applyReadOptions;
  private final HistoryCompactor compactor;
  private final boolean resumedCompaction;
  private final FlushScheduler flushScheduler;
  private final AtomicLong openViews = new AtomicLong();
  private final PinRegistry pins;
  private final AtomicLong deletionProgress = new AtomicLong();
  private final Object lifecycleLock = new Object();

  /**
   * Held while a large deletion is written in several batches, during which RocksDB is ahead of
   * {@link #state}. A checkpoint waits for it before reporting its position.
   */
  private final Object deletionLock = new Object();

  /** Written under {@link #lifecycleLock}. Null before the first view and after {@link #close}. */
  private volatile @Nullable SharedSnapshot sharedSnapshot;

  @GuardedBy("lifecycleLock")
  private boolean closed;

  private volatile StoreState state;

  /** Completed by the first background thread that fails. */
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  // The fields below are confined to the apply thread.
  private final CountBucketWriter bucketWriter;
  private final RecentWriteCache recentWrites;
  private @Nullable WriteTxn activeTxn;
  private long defaultMaxSupersededBytes = 16L << 20;
  private long deletionBatchBytes = DELETION_BATCH_BYTES;
  private Runnable onDeletionBatch = () -> {};
  private ObjLongConsumer<ReadView> compactionHandler = (view, revision) -> {};
  private BooleanSupplier prevKvWatched = () -> true;

  private MvccStore(
      Path directory,
      RocksDbBackend backend,
      MvccLimits limits,
      String memberName,
      CompactionListener listener) {
    this.directory = directory;
    this.backend = backend;
    backend.longKeys().load();
    this.batchedCommands = new BatchedCommandCounter(backend);
    this.state = StoreState.decode(backend.get(ColumnFamily.META, StoreState.key()));
    this.heap = limits.heap();
    this.bucketWriter = new CountBucketWriter(backend, heap.applyBufferBytes());
    this.recentWrites = new RecentWriteCache(heap);
    this.flushScheduler =
        new FlushScheduler(backend, limits, memberName, this::onBackgroundFailure);
    this.pins = new PinRegistry(memberName, openViews, this::viewIfOpen);
    // Native objects are created last, so that none leaks if a metadata row cannot be read.
    this.compactor =
        new HistoryCompactor(
            backend,
            limits,
            CompactionState.decode(backend.get(ColumnFamily.META, CompactionState.key())),
            this::logicalBytes,
            memberName,
            new HistoryCompactor.Callbacks(
                listener, pins, this::onBatchWritten, this::onBackgroundFailure));
    this.resumedCompaction = compactor.state().finishedRevision() < state.compactRevision();
    this.applyReadOptions = new ReadOptions();
  }

  /** Opens a standalone store; see {@link #open(Path, MvccLimits, String)}. */
  public static MvccStore open(Path directory, MvccLimits limits) {
    return open(directory, limits, "store");
  }

  /**
   * Opens or creates the store in {@code directory} and starts its background threads. Blocks on
   * disk I/O; the time does not depend on the number of keys, unless an interrupted large deletion
   * has to be finished first.
   *
   * @param memberName used in thread names
   */
  public static MvccStore open(Path directory, MvccLimits limits, String memberName) {
    return open(directory, limits, memberName, CompactionListener.NONE);
  }

  /** Opens the store like {@link #open(Path, MvccLimits, String)}, with a compaction listener. */
  public static MvccStore open(
      Path directory, MvccLimits limits, String memberName, CompactionListener listener) {
    return open(directory, limits, memberName, listener, CountIndexConfig.DEFAULT, true);
  }

  /**
   * Opens the store with RocksDB auto-compaction disabled, for a faster start. Call {@link
   * #enableAutoCompaction} once the member serves requests; reads get slower until then.
   */
  public static MvccStore openWithoutAutoCompaction(
      Path directory, MvccLimits limits, String memberName, CompactionListener listener) {
    return open(directory, limits, memberName, listener, CountIndexConfig.DEFAULT, false);
  }

  /** Visible for testing: opens the store with custom parameters for the index that counts keys. */
  static MvccStore open(
      Path directory, MvccLimits limits, String memberName, CountIndexConfig indexConfig) {
    return open(directory, limits, memberName, CompactionListener.NONE, indexConfig, true);
  }

  /**
   * Creates a store for a {@link BulkLoader}. It has no rate limit, because no Raft log competes
   * for the disk.
   */
  static MvccStore openForLoad(Path directory, MvccLimits limits, CountIndexConfig indexConfig) {
    RocksDbBackend backend = RocksDbBackend.open(directory, limits, indexConfig, true);
    backend.disableRateLimit();
    MvccStore store = new MvccStore(directory, backend, limits, "load", CompactionListener.NONE);
    store.compactor.start(store.state.compactRevision());
    store.flushScheduler.start();
    return store;
  }

  private static MvccStore open(
      Path directory,
      MvccLimits limits,
      String memberName,
      CompactionListener listener,
      CountIndexConfig indexConfig,
      boolean autoCompaction) {
    RocksDbBackend backend = RocksDbBackend.open(directory, limits, indexConfig, autoCompaction);
    try {
      MvccStore store = new MvccStore(directory, backend, limits, memberName, listener);
      store.state = store.runDeferredDeletions(store.state);
      store.compactor.start(store.state.compactRevision());
      store.flushScheduler.start();
      return store;
    } catch (RuntimeException e) {
      backend.release();
      throw e;
    }
  }

  /** Returns the heap budget, from which the store and its state machine size their caches. */
  public MemoryBudget.Heap heap() {
    return heap;
  }

  /** Returns the term and index of the last applied entry. */
  public LogPosition applied() {
    return state.applied();
  }

  /** Returns the current revision, which is 1 for an empty store. */
  public long revision() {
    return state.revision();
  }

  /** Returns the oldest readable revision, or -1 if the store was never compacted. */
  public long compactRevision() {
    return state.compactRevision();
  }

  /**
   * Opens a view of the committed state; the caller must close it. Views of the same state share
   * one RocksDB snapshot, and only the first of them takes a lock.
   */
  public ReadView view() {
    ReadView view = viewIfOpen();
    if (view == null) {
      throw new IllegalStateException("the store is closed");
    }
    return view;
  }

  private @Nullable ReadView viewIfOpen() {
    SharedSnapshot current = retainSharedSnapshot();
    if (current == null) {
      synchronized (lifecycleLock) {
        if (closed) {
          return null;
        }
        current = retainSharedSnapshot();
        if (current == null) {
          current = SharedSnapshot.create(backend);
          sharedSnapshot = current;
        }
      }
    }
    return new ReadView(current, openViews, pins, null);
  }

  /** Like {@link #view()}, with the history that a hold of this store keeps. */
  public ReadView view(CompactionHold hold) {
    try (ReadView view = view()) {
      return hold.compactor == compactor
              && hold.revision < view.compactRevision()
              && !hold.isClosed()
          ? view.withCompactRevision(hold.revision)
          : view.duplicate();
    }
  }

  /** Holds back physical compaction until the caller closes the hold. */
  public CompactionHold holdCompaction() {
    return new CompactionHold(compactor);
  }

  /** Returns a new reference to the snapshot of the committed state, or null if none is open. */
  private @Nullable SharedSnapshot retainSharedSnapshot() {
    SharedSnapshot current = sharedSnapshot;
    return current != null && current.reader().state().equals(state) && current.retain()
        ? current
        : null;
  }

  /** Returns a number that keeps rising while a large deletion makes progress. */
  public long deletionProgress() {
    return deletionProgress.get();
  }

  void onDeletionProgress() {
    deletionProgress.incrementAndGet();
  }

  /**
   * Sets what the apply thread calls when it has committed a compaction. The handler gets the new
   * compact revision, and borrows a view of the new state in which the compacted history is still
   * readable.
   */
  public void setCompactionHandler(ObjLongConsumer<ReadView> handler) {
    compactionHandler = handler;
  }

  /**
   * Adds a handler for the first failure of a background thread, after which the store is unusable.
   * That thread calls it, or this one if the store has already failed. It must not block.
   */
  public void onFailure(Consumer<Throwable> handler) {
    Futures.logFailure(failure.thenAccept(handler));
  }

  /**
   * Sets what a background thread calls when it has rewritten files to reclaim their space, which
   * an earlier {@link #checkpoint} still holds. It must not block.
   */
  public void setReclaimHandler(Runnable handler) {
    compactor.setReclaimHandler(handler);
  }

  /**
   * Sets what each transaction asks whether to pass on the values that it replaces, which it does
   * by default; see {@link io.tidemark.mvcc.model.RevisionBatch#lacksPrevKv}.
   */
  public void setPrevKvWatched(BooleanSupplier watched) {
    prevKvWatched = watched;
  }

  boolean isPrevKvWatched() {
    return prevKvWatched.getAsBoolean();
  }

  /** Returns the number of open views. */
  public long openViews() {
    return openViews.get();
  }

  /**
   * Returns the number of {@linkplain PinnedView pins} that have neither expired nor been closed.
   */
  public int pinnedViews() {
    return pins.count();
  }

  /**
   * Returns an estimate of the compacted bytes that pins keep on disk, which {@link #logicalBytes}
   * does not include. Does not block.
   */
  public long pinnedBytes() {
    return pins.pinnedBytes();
  }

  /** Visible for testing: sets how long a pin outlasts a compaction, in time and in bytes. */
  public void setPinLimits(Duration maxAge, long maxBytes) {
    pins.setLimits(maxAge, maxBytes);
  }

  /**
   * Returns the number of key versions that physical compaction has removed since the last call.
   */
  public long getAndResetCompactedVersions() {
    return compactor.getAndResetRemovedVersions();
  }

  /**
   * Starts the write transaction for a Raft entry. Must be called on the apply thread.
   *
   * @param index must be greater than the applied index
   */
  public WriteTxn begin(long term, long index) {
    return begin(term, index, defaultMaxSupersededBytes);
  }

  /** Like {@link #begin(long, long)}, with the threshold of {@link WriteTxn#isFull()} in bytes. */
  public WriteTxn begin(long term, long index, long maxSupersededBytes) {
    checkNextIndex(index);
    return newTxn(term, index, maxSupersededBytes);
  }

  /** Starts a transaction of a {@link BulkLoader}, which keeps the applied position. */
  WriteTxn beginLoad() {
    return newTxn(state.term(), state.index(), Long.MAX_VALUE);
  }

  private WriteTxn newTxn(long term, long index, long maxSupersededBytes) {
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

  /**
   * Advances the applied index past a Raft entry that writes nothing to the store. Must be called
   * on the apply thread.
   */
  public void advance(long term, long index) {
    checkNextIndex(index);
    StoreState now = state;
    StoreState next =
        new StoreState(term, index, now.revision(), now.compactRevision(), now.writtenBytes());
    write(next, newBatchWriter(), 0, false);
  }

  /** Flushes all committed writes to disk and blocks until they are durable. */
  public void flush() {
    withBackend(flushScheduler::flush);
  }

  /**
   * Flushes the store and creates a RocksDB checkpoint, mostly of hard links, in {@code target},
   * which must not exist. Blocks the caller, but not concurrent reads and writes.
   *
   * @return the applied position stored in the checkpoint
   */
  public LogPosition checkpoint(Path target) {
    withBackend(() -> {
      flushScheduler.flush();
      backend.checkpoint(target);
    });
    synchronized (deletionLock) {
      // Wait for a large deletion that is still being written. The checkpoint already contains its
      // Raft entry, whose index must not be reported before the entry is applied.
      return positionOf(target);
    }
  }

  /** Reads the applied position of a {@linkplain #checkpoint checkpoint} without modifying it. */
  public static LogPosition positionOf(Path checkpointDirectory) {
    return StoreMetadata.readPosition(checkpointDirectory);
  }

  /**
   * Returns the logical database size: all keys and values, including superseded versions that
   * physical compaction has not removed yet, plus the metadata rows of each change.
   */
  public long logicalBytes() {
    return EMPTY_STORE_BYTES + Math.max(0, state.writtenBytes() - compactor.state().removedBytes());
  }

  /**
   * Returns the off-heap memory in use, which {@link MvccLimits} bounds, or 0 if the store is
   * closed.
   */
  public long memoryBytes() {
    return readIfOpen(backend::memoryBytes, 0L);
  }

  /**
   * Returns how far RocksDB's compactions are behind, from 0 (writes may proceed at full speed) to
   * 1 (they must stop). The store never delays a write for this; the caller must. Does not block.
   */
  public double compactionPressure() {
    return flushScheduler.compactionPressure();
  }

  /**
   * Returns the bytes of long keys that RocksDB kept in memory a second ago, or those that it is
   * expected to keep once its files are rewritten, if more. Does not block.
   */
  public long longKeyBytes() {
    return Math.max(backend.fileBoundaries().longKeyBytes(), backend.longKeys().expectedBytes());
  }

  /** Returns RocksDB's statistics, which are 0 if the store is closed. May block briefly. */
  public StorageStats storageStats() {
    return readIfOpen(backend::stats, StorageStats.NONE);
  }

  private <T> T readIfOpen(Supplier<T> read, T ifClosed) {
    if (!backend.retain()) {
      return ifClosed;
    }
    try {
      return read.get();
    } finally {
      backend.release();
    }
  }

  /**
   * Returns a future that completes when physical compaction has reached {@code revision}. It
   * completes on the compaction thread, so dependent actions should run on another executor. It
   * fails if the compaction fails or the store is closed first.
   */
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return compactor.whenCompacted(revision);
  }

  /**
   * Like {@link #physicalCompaction} for the compact revision, but also waits until the disk space
   * of the compacted changes has been reclaimed, which otherwise happens only in bulk.
   */
  public CompletableFuture<Void> defragment() {
    return compactor.defragment(compactRevision());
  }

  /** Returns whether a physical compaction was unfinished when the store was opened. */
  public boolean resumedCompaction() {
    return resumedCompaction;
  }

  /**
   * Returns a future that completes when RocksDB has released its files, which happens once the
   * store and all its views are closed.
   */
  public CompletableFuture<Void> released() {
    return backend.released().copy();
  }

  /**
   * Stops the background threads, flushes and closes the store, blocking until that is done. Open
   * views remain usable and keep the files open, whereas pins expire.
   */
  @Override
  public void close() {
    pins.close();
    close(true);
  }

  /**
   * Like {@link #close}, for a store that another one has replaced. Its pins last as they do after
   * a compaction, so that the responses in progress can finish.
   */
  public void closeReplaced() {
    try (ReadView view = viewIfOpen()) {
      if (view != null) {
        pins.beforeCompaction(Long.MAX_VALUE, view.snapshot());
      }
    }
    close(true);
  }

  /** Closes the store and discards unflushed writes, as a crash would. */
  public void closeWithoutFlush() {
    pins.close();
    close(false);
  }

  /**
   * Enables RocksDB auto-compaction. Does nothing if it is already enabled or the store is closed.
   * Blocks on disk I/O.
   */
  public void enableAutoCompaction() {
    if (backend.retain()) {
      try {
        backend.enableAutoCompaction();
      } catch (StorageException e) {
        // Auto-compaction is enabled despite the error. If the store is broken, the next write
        // fails.
        LOG.atWarn()
            .addKeyValue("path", directory)
            .setCause(e)
            .log("failed to persist RocksDB options");
      } finally {
        backend.release();
      }
    }
  }

  private void close(boolean flush) {
    synchronized (lifecycleLock) {
      if (closed) {
        return;
      }
      closed = true;
      sharedSnapshot = null;
    }
    backend.disableRateLimit();
    compactor.close();
    flushScheduler.close();
    try {
      if (!flush) {
        backend.avoidFlushDuringShutdown();
      } else if (!failure.isDone()) {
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
      throw new IllegalStateException("another write transaction is in progress");
    }
    activeTxn = null;
    long previousCompactRevision = state.compactRevision();
    boolean compacts = next.compactRevision() != previousCompactRevision;
    if (compacts) {
      try (ReadView view = view()) {
        pins.beforeCompaction(next.compactRevision(), view.snapshot());
      }
    }
    write(next, writer, commands, hasDeferredDeletions);
    if (compacts) {
      try (ReadView view = view();
          ReadView uncompacted = view.withCompactRevision(previousCompactRevision)) {
        compactionHandler.accept(uncompacted, next.compactRevision());
      }
      compactor.schedule(next.compactRevision());
    }
  }

  /** Returns how many applied commands shared their entry with an earlier one. Thread-safe. */
  public long batchedCommands() {
    return batchedCommands.get();
  }

  BatchedCommandCounter batchedCommandCounter() {
    return batchedCommands;
  }

  void discard(WriteTxn txn) {
    if (activeTxn == txn) {
      activeTxn = null;
    }
  }

  private void write(
      StoreState next, TxnBatchWriter writer, int commands, boolean hasDeferredDeletions) {
    if (failure.isDone()) {
      throw new StorageException("the store is unusable after an earlier failure", failure.join());
    }
    flushScheduler.awaitCapacity(writer.sizeBytes());
    pins.onWrite(writer.sizeBytes());
    if (hasDeferredDeletions) {
      // The deletion takes several write batches. Hold a view open, so that new readers share its
      // snapshot and never see a partial deletion. After a failure it stays open for the same
      // reason.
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
    backend.tombstones().afterWrite();
    backend.attachmentTombstones().afterWrite();
  }

  /** Accounts for a batch that is not an entry's own, and blocks while the memtables are full. */
  private void onBatchWritten(long bytes) {
    flushScheduler.recordWrite(bytes, 0);
    flushScheduler.awaitCapacity(0);
  }

  private StoreState runDeferredDeletions(StoreState committed) {
    return new DeferredDeletionRunner(backend, bucketWriter, recentWrites, deletionBatchBytes)
        .run(
            committed,
            bytes -> {
              onBatchWritten(bytes);
              pins.onWrite(bytes);
              onDeletionProgress();
              onDeletionBatch.run();
            });
  }

  private void checkNextIndex(long index) {
    if (activeTxn != null) {
      throw new IllegalStateException("another write transaction is in progress");
    }
    if (index <= state.index()) {
      throw new IllegalArgumentException(
          "entry " + index + " is not after the applied index " + state.index());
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
    failure.complete(e);
    LOG.atError().addKeyValue("path", directory).setCause(e).log("background storage task failed");
  }

  /** Must be called on the apply thread. */
  CountBucketWriter bucketWriter() {
    return bucketWriter;
  }

  /** Returns an empty batch writer for one entry. Must be called on the apply thread. */
  TxnBatchWriter newBatchWriter() {
    return new TxnBatchWriter(backend);
  }

  /** Must be called on the apply thread. */
  RecentWriteCache recentWrites() {
    return recentWrites;
  }

  /**
   * Visible for testing: sets the size above which a transaction defers its deletions, the size of
   * the write batches that then carry them out, and a callback that runs after each batch.
   */
  void setDeletionLimits(long supersededBytes, long batchBytes, Runnable onBatch) {
    defaultMaxSupersededBytes = supersededBytes;
    deletionBatchBytes = batchBytes;
    onDeletionBatch = onBatch;
  }

  RocksDbBackend backend() {
    return backend;
  }

  /** Visible for testing. */
  FlushScheduler flushScheduler() {
    return flushScheduler;
  }
}
