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
  private static final long LEFT_BYTES = 200;

  private static final int HANDED_SHARE = 8;

  private final long bytesMax;
  private final int revisionsMax;
  private final int mask;

  private volatile AtomicReferenceArray<@Nullable RevisionBatch> slots;
  private volatile long newest;
  private volatile long oldest;
  private volatile long bytes;
  private volatile long wholeFrom;
  private volatile long handed;

  public RevisionRing(long bytesMax, int revisionsMax, long revision) {
    this.bytesMax = bytesMax;
    this.revisionsMax = revisionsMax;
    int size = Integer.highestOneBit(Math.max(2, revisionsMax) - 1) << 1;
    this.mask = size - 1;
    this.slots = new AtomicReferenceArray<>(size);
    this.newest = revision;
    this.oldest = revision + 1;
    this.wholeFrom = revision + 1;
  }

  /**
   * Adds the revision after the newest one. The changes of one larger than the ring are left to the
   * store.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
  public void append(RevisionBatch published) {
    RevisionBatch batch = published.bytes() > bytesMax ? published.left() : published;
    long revision = batch.revision();
    WatchInvariants.check(revision == newest + 1, "ring: %s published after %s", revision, newest);
    AtomicReferenceArray<@Nullable RevisionBatch> into = slots;
    long total = bytes + bytesOf(batch);
    long first = oldest;
    while (first < revision
        && (total > (first <= handed ? bytesMax / HANDED_SHARE : bytesMax)
            || revision - first >= revisionsMax)) {
      RevisionBatch evicted = into.getAndSet((int) (first & mask), null);
      total -= evicted == null ? 0 : bytesOf(evicted);
      first++;
    }
    oldest = first;
    into.set((int) (revision & mask), batch);
    bytes = total;
    if (!batch.isHeld()) {
      wholeFrom = revision + 1;
    }
    newest = revision;
  }

  /** The synced watchers have got everything up to here. Thread: dispatcher. */
  public void handed(long revision) {
    handed = revision;
  }

  /** Forgets everything; the next revision appended is the one after {@code revision}. */
  public void reset(long revision) {
    slots = new AtomicReferenceArray<>(mask + 1);
    bytes = 0;
    oldest = revision + 1;
    wholeFrom = revision + 1;
    newest = revision;
  }

  /** The batch of a revision with its changes, or null when they are not or no longer here. */
  public @Nullable RevisionBatch get(long revision) {
    RevisionBatch batch = find(revision);
    return batch != null && batch.isHeld() ? batch : null;
  }

  /** Where the changes of a revision are, here or not; null when there is no word of it. */
  public @Nullable KeyRange spanOf(long revision) {
    RevisionBatch batch = find(revision);
    return batch == null ? null : batch.left().span();
  }

  private @Nullable RevisionBatch find(long revision) {
    RevisionBatch batch = slots.get((int) (revision & mask));
    return batch != null && batch.revision() == revision ? batch : null;
  }

  private static long bytesOf(RevisionBatch batch) {
    KeyRange span = batch.span();
    return batch.isHeld() ? batch.bytes() : LEFT_BYTES + span.key().size() + span.rangeEnd().size();
  }

  /** From here on no revision was too large. */
  public long wholeFrom() {
    return wholeFrom;
  }

  /** The newest revision published, kept or not. */
  public long newest() {
    return newest;
  }

  public int revisions() {
    return (int) Math.max(0, newest - oldest + 1);
  }

  public long bytes() {
    return bytes;
  }
}
