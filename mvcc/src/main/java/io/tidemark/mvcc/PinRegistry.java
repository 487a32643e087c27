package io.tidemark.mvcc;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.mvcc.compaction.RemovalListener;
import io.tidemark.mvcc.read.SharedSnapshot;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the {@link PinnedView pins} of a store, and makes them expire.
 *
 * <p>Until the next compaction, a pin needs no limit. The key-values that it keeps RocksDB from
 * dropping are copies of versions in the history, which the quota bounds.
 *
 * <p>After it, a pin expires by size only if pins keep more than the limit, and as much has been
 * written since. Without those writes, the files are no larger than before the compaction.
 *
 * <p>Thread-safe; only {@link #close} blocks. Owns the thread {@code tidemark-<member>-pins}, which
 * exists only while it has work.
 */
final class PinRegistry implements RemovalListener, AutoCloseable {
  private static final Duration MAX_AGE = Duration.ofMinutes(5);
  private static final long MAX_BYTES = 64L << 20;

  /** The time since the store was opened, and the bytes written by then, at a compaction. */
  record Mark(long nanos, long writtenBytes) {}

  private final long startNanos = System.nanoTime();
  private final AtomicLong openViews;
  private final Supplier<@Nullable ReadView> latestView;
  private final ScheduledThreadPoolExecutor executor;
  private final AtomicLong writtenBytes = new AtomicLong();

  /** The value of {@link #writtenBytes} at which the next pin may expire. */
  private volatile long nextExpiryBytes = Long.MAX_VALUE;

  @GuardedBy("this")
  private final Set<PinnedView> uncompacted = new HashSet<>();

  /** The pins that hold compacted history, in the order of their compactions. */
  @GuardedBy("this")
  private final NavigableSet<PinnedView> compacted =
      new TreeSet<>(
          Comparator.<PinnedView>comparingLong(pin -> markOf(pin).nanos)
              .thenComparingLong(pin -> pin.id));

  @GuardedBy("this")
  private final PinnedBytes pinnedBytes = new PinnedBytes();

  @GuardedBy("this")
  private long maxAgeNanos = MAX_AGE.toNanos();

  @GuardedBy("this")
  private long maxBytes = MAX_BYTES;

  @GuardedBy("this")
  private long compactRevision = -1;

  @GuardedBy("this")
  private long nextId;

  @GuardedBy("this")
  private @Nullable Future<?> timer;

  /**
   * Creates the registry of a store.
   *
   * @param latestView opens a view of the store, or returns null if it is closed
   */
  PinRegistry(String memberName, AtomicLong openViews, Supplier<@Nullable ReadView> latestView) {
    this.latestView = latestView;
    this.openViews = openViews;
    this.executor =
        new ScheduledThreadPoolExecutor(
            1, DaemonThreads.factory("tidemark-" + memberName + "-pins"));
    executor.setKeepAliveTime(1, TimeUnit.MINUTES);
    executor.allowCoreThreadTimeOut(true);
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  synchronized void setLimits(Duration maxAge, long maxBytes) {
    maxAgeNanos = maxAge.toNanos();
    this.maxBytes = maxBytes;
    expireDue();
  }

  /**
   * Pins a snapshot to which the caller holds a reference.
   *
   * @param compactedAt that of the pin from which the snapshot was opened, if any
   */
  synchronized PinnedView pin(
      SharedSnapshot snapshot, @Nullable Mark compactedAt, boolean forBackup) {
    long oldestRevision = snapshot.reader().state().compactRevision();
    return add(
        new PinnedView(this, oldestRevision, openViews, nextId++, forBackup),
        snapshot,
        compactedAt);
  }

  /** Like {@link #pin}, but keeps the snapshot only if a compaction has passed the revision. */
  synchronized PinnedView pinRevision(
      long revision, SharedSnapshot snapshot, @Nullable Mark compactedAt) {
    PinnedView pin = new PinnedView(this, revision, openViews, nextId++, false);
    return add(pin, revision < compactRevision ? snapshot : null, compactedAt);
  }

  @GuardedBy("this")
  private PinnedView add(
      PinnedView pin, @Nullable SharedSnapshot snapshot, @Nullable Mark compactedAt) {
    if (executor.isShutdown()) {
      pin.released = true;
      return pin;
    }
    if (snapshot != null) {
      attach(pin, snapshot);
    }
    if (pin.oldestRevision < compactRevision) {
      pin.compactedAt = compactedAt == null ? mark() : compactedAt;
      compacted.add(pin);
      expireDue();
    } else {
      uncompacted.add(pin);
    }
    return pin;
  }

  @GuardedBy("this")
  private void attach(PinnedView pin, SharedSnapshot snapshot) {
    pinnedBytes.add(snapshot.share());
    pin.snapshot = snapshot;
  }

  @Nullable ReadView latestView() {
    return latestView.get();
  }

  synchronized void release(PinnedView pin) {
    if (pin.released) {
      return;
    }
    pin.released = true;
    (pin.compactedAt == null ? uncompacted : compacted).remove(pin);
    SharedSnapshot snapshot = pin.snapshot;
    if (snapshot != null) {
      pinnedBytes.remove(snapshot);
      if (!snapshot.releaseUnlessLast()) {
        executor.execute(snapshot::release);
      }
    }
  }

  /**
   * Starts the limits of the pins that can read below a new compact revision. Must be called before
   * any view shows that revision.
   *
   * @param latest the state of the store, for the pins that have no snapshot yet
   */
  synchronized void beforeCompaction(long revision, SharedSnapshot latest) {
    compactRevision = revision;
    for (PinnedView pin : uncompacted) {
      if (pin.snapshot == null && pin.oldestRevision < revision) {
        attach(pin, latest);
      }
    }
    startLimits(pin -> pin.oldestRevision < revision);
  }

  @GuardedBy("this")
  private void startLimits(Predicate<PinnedView> affected) {
    Mark now = mark();
    for (PinnedView pin : uncompacted.stream().filter(affected).toList()) {
      uncompacted.remove(pin);
      pin.compactedAt = now;
      compacted.add(pin);
    }
    expireDue();
  }

  /** Records a write of the apply thread. Takes no lock unless a pin may be due. */
  void onWrite(long bytes) {
    if (writtenBytes.addAndGet(bytes) >= nextExpiryBytes) {
      expireDue();
    }
  }

  synchronized int count() {
    return uncompacted.size() + compacted.size();
  }

  /**
   * Records deleted rows; see {@link PinnedBytes#onRemoved}. A pin also keeps those that it cannot
   * read, if it was taken between their compaction and their deletion.
   */
  @Override
  public synchronized long onRemoved(NavigableMap<Long, Long> bytesByRevision, long recordedUpTo) {
    PinnedBytes counted = pinnedBytes;
    long recorded = counted.onRemoved(bytesByRevision, recordedUpTo);
    startLimits(pin -> pin.snapshot != null && counted.keepsAnything(pin.snapshot));
    return recorded;
  }

  @Override
  public synchronized long pinnedBytes() {
    return pinnedBytes.total();
  }

  /** Releases the pins that have reached a limit, and arms the timer for the next one. */
  private synchronized void expireDue() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
    nextExpiryBytes = Long.MAX_VALUE;
    Mark now = mark();
    long timerNanos = Long.MAX_VALUE;
    PinnedView pin = compacted.isEmpty() ? null : compacted.first();
    for (; pin != null; pin = compacted.higher(pin)) {
      long renewed = pin.forBackup ? pin.renewedNanos - startNanos : 0;
      long since = Math.max(markOf(pin).nanos, renewed);
      long nanosLeft = since + maxAgeNanos - now.nanos;
      long expiryBytes = markOf(pin).writtenBytes + maxBytes;
      boolean overLimit = pinnedBytes.total() > maxBytes;
      boolean overdue = now.writtenBytes >= expiryBytes;
      boolean spared =
          pin.forBackup || pinnedBytes.keepsLittle(Objects.requireNonNull(pin.snapshot));
      if (nanosLeft <= 0 || (overLimit && overdue && !spared)) {
        release(pin);
        continue;
      }
      timerNanos = Math.min(timerNanos, nanosLeft);
      if (!pin.forBackup && !(overLimit && overdue)) {
        nextExpiryBytes = overLimit ? expiryBytes : Long.MAX_VALUE;
        break;
      }
    }
    if (timerNanos != Long.MAX_VALUE) {
      timer = executor.schedule(this::expireDue, timerNanos, TimeUnit.NANOSECONDS);
    }
  }

  private Mark mark() {
    return new Mark(System.nanoTime() - startNanos, writtenBytes.get());
  }

  private static Mark markOf(PinnedView pin) {
    return Objects.requireNonNull(pin.compactedAt);
  }

  /** Makes all pins expire, and waits until their snapshots are released. */
  @Override
  public void close() {
    synchronized (this) {
      List.copyOf(uncompacted).forEach(this::release);
      List.copyOf(compacted).forEach(this::release);
      executor.shutdown();
    }
    Uninterruptibles.awaitTerminationUninterruptibly(executor);
  }
}
