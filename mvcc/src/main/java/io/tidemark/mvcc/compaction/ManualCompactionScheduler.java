package io.tidemark.mvcc.compaction;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.mvcc.rocksdb.ColumnFamilyStats;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;

/**
 * Reclaims the disk space of deleted rows and of the garbage in {@code events}, with manual RocksDB
 * compactions ({@code compactRange}). This can take long, and only Defragment waits for it.
 *
 * <p>Thread-safe. Owns the thread {@code tidemark-<member>-compact-range}. Requests that arrive
 * during a compaction are coalesced into one.
 */
final class ManualCompactionScheduler implements AutoCloseable {
  /** On a small volume, obsolete rows are reclaimed when they take this fraction of it. */
  private static final int VOLUME_FRACTION = 8;

  /**
   * A row of the list of garbage counts as at least this much, because it takes memory and each run
   * reads it. In a quiet store, every compaction adds one for a few bytes.
   */
  private static final long MIN_GARBAGE_ROW_BYTES = 32 << 10;

  // A column family is rewritten when it has this many tombstones, and one for every four entries
  // of its files.
  private static final long MIN_TOMBSTONES = 1024;
  private static final int ENTRIES_PER_TOMBSTONE = 4;

  // It is also rewritten when it has more files than this, plus one for each FILE_BYTES of its
  // size.
  private static final long MIN_FILES = 16;
  private static final long FILE_BYTES = 256 << 10;

  private final RocksDbBackend backend;
  private final EventGarbageCollector garbage;
  private final long thresholdBytes;
  private final LongSupplier logicalBytes;
  private final RemovalListener pins;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final CompactRangeOptions options = new CompactRangeOptions();
  private final Object lock = new Object();

  /** The bytes that physical compaction has deleted since their space was last reclaimed. */
  private final AtomicLong freedBytes = new AtomicLong();

  private volatile Runnable reclaimHandler = () -> {};

  /** RocksDB's sequence number at the end of the last physical compaction. */
  private volatile long compactedSequence;

  /**
   * The column families in which a rewrite kept deleted rows, for a view from before {@link
   * #heldSequence}. Both are confined to the thread.
   */
  private final EnumSet<ColumnFamily> heldFamilies = EnumSet.noneOf(ColumnFamily.class);

  private long heldSequence;

  /**
   * The {@link #compactedSequence} of the last search for sparse families. Confined to the thread.
   */
  private long searchedSequence;

  /** Whether the current run has rewritten files. Confined to the thread. */
  private boolean rewritten;

  /** The size of the deleted rows of {@code events} whose files have not been rewritten since. */
  private long deletedBytes;

  @GuardedBy("lock")
  private boolean requested;

  /** Completed by the next run, which then collects the garbage however little there is. */
  @GuardedBy("lock")
  private @Nullable CompletableFuture<Void> forced;

  @GuardedBy("lock")
  private boolean stopped;

  ManualCompactionScheduler(
      RocksDbBackend backend,
      long thresholdBytes,
      LongSupplier logicalBytes,
      RemovalListener pins,
      LongConsumer onBatchWritten,
      String memberName,
      Consumer<Throwable> failureHandler) {
    this.backend = backend;
    this.garbage = new EventGarbageCollector(backend, pins, onBatchWritten);
    this.thresholdBytes = thresholdBytes;
    this.logicalBytes = logicalBytes;
    this.pins = pins;
    this.failureHandler = failureHandler;
    this.options.setExclusiveManualCompaction(false);
    this.thread = DaemonThreads.create("tidemark-" + memberName + "-compact-range", this::run);
  }

  void start() {
    thread.start();
  }

  /** Records a finished physical compaction, and reclaims space if enough has accumulated. */
  void onCompacted(long historyBytes) {
    compactedSequence = backend.latestSequence();
    freedBytes.addAndGet(historyBytes);
    synchronized (lock) {
      requested = true;
      lock.notifyAll();
    }
  }

  void setReclaimHandler(Runnable handler) {
    reclaimHandler = handler;
  }

  /** Returns a future that completes when the garbage that is now listed has been collected. */
  CompletableFuture<Void> collectGarbage() {
    synchronized (lock) {
      if (stopped) {
        return CompletableFuture.failedFuture(HistoryCompactor.closedException());
      }
      if (forced == null) {
        forced = new CompletableFuture<>();
      }
      requested = true;
      lock.notifyAll();
      return forced.copy();
    }
  }

  private void run() {
    CompletableFuture<Void> running = null;
    try {
      while (awaitRequest()) {
        running = takeForced();
        reclaimLongKeysIfDue(running != null);
        collectGarbageIfDue(running != null);
        reclaimHeldRows();
        reclaimIfDue();
        rewriteSparseFamilies();
        if (options.canceled()) {
          break;
        }
        if (rewritten) {
          rewritten = false;
          reclaimHandler.run();
        }
        if (running != null) {
          running.complete(null);
        }
        backend.flushTombstones(ColumnFamily.HISTORY);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      failureHandler.accept(e);
    }
    stop();
    Stream.of(running, takeForced())
        .filter(Objects::nonNull)
        .forEach(future -> future.completeExceptionally(HistoryCompactor.closedException()));
  }

  private boolean awaitRequest() throws InterruptedException {
    synchronized (lock) {
      while (!stopped && !requested) {
        if (garbage.isPending() || !heldFamilies.isEmpty()) {
          // Poll until the views that can read the deleted rows are closed.
          TimeUnit.SECONDS.timedWait(lock, 1);
          break;
        }
        lock.wait();
      }
      requested = false;
      return !stopped;
    }
  }

  private @Nullable CompletableFuture<Void> takeForced() {
    synchronized (lock) {
      CompletableFuture<Void> taken = forced;
      forced = null;
      return taken;
    }
  }

  private void collectGarbageIfDue(boolean force) {
    // Collecting rewrites the live values. Waiting until the garbage is as large bounds both the
    // bytes rewritten per written byte and the wasted space.
    long minGarbageBytes = force ? 1 : tolerated(logicalBytes.getAsLong());
    long undeletedBytes = garbage.readList();
    boolean due =
        Math.max(undeletedBytes, garbage.undeletedRows() * MIN_GARBAGE_ROW_BYTES)
            >= minGarbageBytes;
    // Most views close at once. One that stays open must not keep much more than it is charged for.
    boolean despiteViews =
        (due && force) || (garbage.isPending() && pins.pinnedBytes() < deletedBytes / 2);
    if (due) {
      deletedBytes = undeletedBytes + (garbage.isPending() ? deletedBytes : 0);
      garbage.delete();
    }
    deletedBytes = despiteViews ? 0 : deletedBytes;
    rewritten |= garbage.reclaim(despiteViews, options);
  }

  /** Returns the size at which obsolete rows are reclaimed, given their share of the store. */
  private long tolerated(long bytes) {
    return Math.min(Math.max(thresholdBytes, bytes), backend.volumeBytes() / VOLUME_FRACTION);
  }

  /**
   * Rewrites the SST files without the deleted rows. Deleting the files of the range would be
   * faster, but it ignores snapshots, so an older view would see gaps in the history.
   */
  private void reclaimIfDue() {
    long freed = freedBytes.get();
    if (freed >= tolerated(logicalBytes.getAsLong() / 4)) {
      freedBytes.addAndGet(-freed);
      rewrite(
          EnumSet.of(ColumnFamily.HISTORY, ColumnFamily.COUNT),
          BottommostLevelCompaction.kIfHaveCompactionFilter);
    }
  }

  /**
   * After each physical compaction, rewrites the column families that are largely tombstones or
   * small files. RocksDB compacts by bytes, so in a small store reads would pass the tombstones of
   * months, and it never merges files that do not overlap, such as those of {@code events} from
   * each restart.
   */
  private void rewriteSparseFamilies() {
    if (searchedSequence == compactedSequence) {
      return;
    }
    searchedSequence = compactedSequence;
    Set<ColumnFamily> sparse = EnumSet.allOf(ColumnFamily.class);
    sparse.removeIf(family -> !isSparse(family));
    if (!sparse.isEmpty()) {
      rewrite(sparse, BottommostLevelCompaction.kForceOptimized);
    }
  }

  private boolean isSparse(ColumnFamily family) {
    ColumnFamilyStats stats = backend.stats(family);
    long maxTombstones = Math.max(MIN_TOMBSTONES, stats.fileEntries() / ENTRIES_PER_TOMBSTONE);
    // The tombstones of events are those that the garbage collector is about to reclaim.
    return (family != ColumnFamily.EVENTS && stats.tombstones() >= maxTombstones)
        || stats.files() > MIN_FILES + stats.fileBytes() / FILE_BYTES;
  }

  /** Repeats a rewrite when the views for which it kept rows in the last level are closed. */
  private void reclaimHeldRows() {
    if (!heldFamilies.isEmpty() && !backend.hasSnapshotBefore(heldSequence)) {
      Set<ColumnFamily> families = heldFamilies.clone();
      heldFamilies.clear();
      rewrite(families, BottommostLevelCompaction.kForceOptimized);
    }
  }

  /**
   * Frees the memory of deleted long keys, which remain the boundaries of files until those are
   * rewritten.
   */
  private void reclaimLongKeysIfDue(boolean force) {
    long freed = freedBytes.get();
    if (backend.fileBoundaries().longKeyBytes() == 0
        || (!force && freed < logicalBytes.getAsLong())) {
      return;
    }
    freedBytes.addAndGet(-freed);
    // A file of tombstones may have been moved to the last level as it is.
    rewrite(
        EnumSet.complementOf(EnumSet.of(ColumnFamily.EVENTS)),
        BottommostLevelCompaction.kForceOptimized);
    backend.fileBoundaries().measure();
  }

  private void rewrite(Set<ColumnFamily> families, BottommostLevelCompaction lastLevel) {
    long sequence = compactedSequence;
    backend.flush();
    if (backend.hasSnapshotBefore(sequence)) {
      // Keep an earlier sequence number, so that newer views cannot postpone the repetition.
      heldSequence = heldFamilies.isEmpty() ? sequence : heldSequence;
      heldFamilies.addAll(families);
    }
    rewritten = true;
    options.setBottommostLevelCompaction(lastLevel);
    families.forEach(family -> backend.compactRange(family, null, null, options));
    options.setBottommostLevelCompaction(BottommostLevelCompaction.kIfHaveCompactionFilter);
  }

  private void stop() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
  }

  /** Cancels the running compaction and waits for the thread to exit. */
  @Override
  public void close() {
    stop();
    options.setCanceled(true);
    Uninterruptibles.joinUninterruptibly(thread);
    options.close();
  }
}
