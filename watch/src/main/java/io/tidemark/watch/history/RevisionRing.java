package io.tidemark.watch.history;

import static com.google.common.base.Preconditions.checkState;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A ring buffer of the most recent revisions, bounded in bytes and in number. When it is full, it
 * evicts the oldest revisions without waiting for readers; a reader that misses gets null and reads
 * from disk.
 *
 * <p>Revisions already delivered to the synced watchers are evicted as soon as the ring exceeds 1/8
 * of its byte limit, because each young GC copies the ring's contents and pauses the member.
 *
 * <p>Only the apply thread may call {@link #append}, {@link #markNotified} and {@link #reset}. Any
 * thread may read without locks. A reader checks the revision of the batch it finds, so a
 * concurrently reused or cleared slot is a miss, never a wrong result.
 */
public final class RevisionRing {
  /**
   * The heap cost of a revision that is stored without its changes, excluding the bounds of its key
   * range.
   */
  private static final long PLACEHOLDER_BYTES = 200;

  private static final int NOTIFIED_CAPACITY_DIVISOR = 8;

  private final long maxBytes;
  private final int maxRevisions;
  private final int mask;

  /** When each slot's revision was published. The write of {@link #newestRevision} publishes it. */
  private final long[] publishedNanos;

  private volatile AtomicReferenceArray<@Nullable RevisionBatch> slots;
  private volatile long newestRevision;
  private volatile long oldestRevision;
  private volatile long bytes;
  private volatile long loadedFromRevision;
  private long notifiedRevision;

  /** The revision after the last one that {@linkplain RevisionBatch#lacksPrevKv lacks prev_kv}. */
  private volatile long prevKvFromRevision;

  private final AtomicInteger prevKvWatchers = new AtomicInteger();

  public RevisionRing(long maxBytes, int maxRevisions, long revision) {
    this.maxBytes = maxBytes;
    this.maxRevisions = maxRevisions;
    int size = Integer.highestOneBit(Math.max(2, maxRevisions) - 1) << 1;
    this.mask = size - 1;
    this.publishedNanos = new long[size];
    this.slots = new AtomicReferenceArray<>(size);
    this.newestRevision = revision;
    this.oldestRevision = revision + 1;
    this.loadedFromRevision = revision + 1;
  }

  /** Appends the next revision. A batch larger than the ring is stored without its changes. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the apply thread writes.
  public void append(RevisionBatch appended, long nowNanos) {
    RevisionBatch batch = appended.bytes() > maxBytes ? appended.withoutChanges() : appended;
    long revision = batch.revision();
    checkState(
        revision == newestRevision + 1,
        "revision %s appended to the ring out of order, after %s",
        revision,
        newestRevision);
    AtomicReferenceArray<@Nullable RevisionBatch> currentSlots = slots;
    long total = bytes + bytesOf(batch);
    long first = oldestRevision;
    while (first < revision
        && (total > (first <= notifiedRevision ? maxBytes / NOTIFIED_CAPACITY_DIVISOR : maxBytes)
            || revision - first >= maxRevisions)) {
      RevisionBatch evicted = currentSlots.getAndSet((int) (first & mask), null);
      total -= evicted == null ? 0 : bytesOf(evicted);
      first++;
    }
    oldestRevision = first;
    currentSlots.set((int) (revision & mask), batch);
    publishedNanos[(int) (revision & mask)] = nowNanos;
    bytes = total;
    if (!batch.isLoaded()) {
      loadedFromRevision = revision + 1;
    } else if (batch.lacksPrevKv()) {
      prevKvFromRevision = revision + 1;
    }
    newestRevision = revision;
  }

  /** Records that all synced watchers have been notified up to {@code revision}. */
  public void markNotified(long revision) {
    notifiedRevision = revision;
  }

  /** Empties the ring. The next revision appended must be {@code revision + 1}. */
  public void reset(long revision) {
    slots = new AtomicReferenceArray<>(mask + 1);
    prevKvFromRevision = 0;
    bytes = 0;
    oldestRevision = revision + 1;
    loadedFromRevision = revision + 1;
    newestRevision = revision;
  }

  /**
   * Counts the watchers with {@code prev_kv}, each before it reads the ring. While there is one, a
   * revision that lacks a previous key-value counts as stored without its changes.
   */
  public void addPrevKvWatchers(int delta) {
    prevKvWatchers.addAndGet(delta);
  }

  public boolean isPrevKvWatched() {
    return prevKvWatchers.get() > 0;
  }

  /** Returns the batch of a revision, or null if it is absent or stored without its changes. */
  public @Nullable RevisionBatch get(long revision) {
    RevisionBatch batch = find(revision);
    return batch != null && batch.isLoaded() && !(batch.lacksPrevKv() && isPrevKvWatched())
        ? batch
        : null;
  }

  /**
   * Returns a range that encloses the keys changed by a revision, even if it is stored without its
   * changes, or null if the revision is not in the ring.
   */
  public @Nullable KeyRange keyRangeOf(long revision) {
    RevisionBatch batch = find(revision);
    return batch == null ? null : batch.withoutChanges().span();
  }

  /**
   * Returns the time at which a revision was appended, for metrics only: if its slot has been
   * reused, the time is that of a later revision.
   */
  public long publishedNanos(long revision) {
    return publishedNanos[(int) (revision & mask)];
  }

  private @Nullable RevisionBatch find(long revision) {
    RevisionBatch batch = slots.get((int) (revision & mask));
    return batch != null && batch.revision() == revision ? batch : null;
  }

  private static long bytesOf(RevisionBatch batch) {
    KeyRange span = batch.span();
    return batch.isLoaded()
        ? batch.bytes()
        : PLACEHOLDER_BYTES + span.key().size() + span.rangeEnd().size();
  }

  /**
   * Returns the revision after the last one that was appended without its changes, or after the
   * last reset. Later revisions may still have been evicted.
   */
  public long loadedFromRevision() {
    return Math.max(loadedFromRevision, isPrevKvWatched() ? prevKvFromRevision : 0);
  }

  /** Returns the latest published revision, whether or not the ring holds it. */
  public long newestRevision() {
    return newestRevision;
  }

  public int revisions() {
    return (int) Math.max(0, newestRevision - oldestRevision + 1);
  }

  public long bytes() {
    return bytes;
  }
}
