package io.tidemark.watch.history;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.runtime.WatchInvariants;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The newest revisions, bounded in bytes and number. The oldest go first and nobody is waited for:
 * a reader that comes too late gets null and reads the disk.
 *
 * <p>Those that the synced watchers have already got keep an eighth of the bytes: each collection
 * of the heap copies what is here, and stops the member meanwhile.
 *
 * <p>Thread: {@link #append} and {@link #reset} on the apply thread only; readers on any thread,
 * without locks. A reader checks the revision of what it finds, so a slot that was reused or
 * emptied meanwhile is a miss, never a wrong answer.
 */
public final class RevisionRing {
  /** Heap cost of a revision that is left to the store, besides its span. */
  private static final long PLACEHOLDER_BYTES = 200;

  private static final int NOTIFIED_CAPACITY_DIVISOR = 8;

  private final long maxBytes;
  private final int maxRevisions;
  private final int mask;

  private volatile AtomicReferenceArray<@Nullable RevisionBatch> slots;
  private volatile long newestRevision;
  private volatile long oldestRevision;
  private volatile long bytes;
  private volatile long loadedFromRevision;
  private volatile long notifiedRevision;

  public RevisionRing(long maxBytes, int maxRevisions, long revision) {
    this.maxBytes = maxBytes;
    this.maxRevisions = maxRevisions;
    int size = Integer.highestOneBit(Math.max(2, maxRevisions) - 1) << 1;
    this.mask = size - 1;
    this.slots = new AtomicReferenceArray<>(size);
    this.newestRevision = revision;
    this.oldestRevision = revision + 1;
    this.loadedFromRevision = revision + 1;
  }

  /**
   * Adds the revision after the newest one. The changes of one larger than the ring are left to the
   * store.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
  public void append(RevisionBatch appended) {
    RevisionBatch batch = appended.bytes() > maxBytes ? appended.withoutChanges() : appended;
    long revision = batch.revision();
    WatchInvariants.check(
        revision == newestRevision + 1, "ring: %s published after %s", revision, newestRevision);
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
    bytes = total;
    if (!batch.isLoaded()) {
      loadedFromRevision = revision + 1;
    }
    newestRevision = revision;
  }

  /** The synced watchers have got everything up to here. Thread: dispatcher. */
  public void markNotified(long revision) {
    notifiedRevision = revision;
  }

  /** Forgets everything; the next revision appended is the one after {@code revision}. */
  public void reset(long revision) {
    slots = new AtomicReferenceArray<>(mask + 1);
    bytes = 0;
    oldestRevision = revision + 1;
    loadedFromRevision = revision + 1;
    newestRevision = revision;
  }

  /** The batch of a revision with its changes, or null when they are not or no longer here. */
  public @Nullable RevisionBatch get(long revision) {
    RevisionBatch batch = find(revision);
    return batch != null && batch.isLoaded() ? batch : null;
  }

  /** Where the changes of a revision are, here or not; null when there is no word of it. */
  public @Nullable KeyRange keyRangeOf(long revision) {
    RevisionBatch batch = find(revision);
    return batch == null ? null : batch.withoutChanges().span();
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

  /** From here on no revision was too large. */
  public long loadedFromRevision() {
    return loadedFromRevision;
  }

  /** The newest revision published, kept or not. */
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
