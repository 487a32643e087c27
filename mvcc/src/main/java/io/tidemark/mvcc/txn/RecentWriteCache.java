package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Caches the latest versions of recently written keys, so that overwriting one needs no read, which
 * would cost as much as the write. It keeps a value only if the transaction has read one of that
 * key, because the next is then likely to do the same. Confined to the apply thread, the only
 * writer of {@code keys}.
 *
 * <p>Rows are stored in a ring of large byte arrays and indexed by a set-associative table of
 * primitives, because each young GC would have to copy per-row objects. A row is updated in place
 * if the new version fits. The ring has a fixed capacity. When it is full, the oldest array is
 * reused, and when a set is full, its oldest slot is evicted, so keys with colliding hashes only
 * evict each other.
 */
public final class RecentWriteCache {
  /** A larger value would displace too many others. */
  private static final int MAX_VALUE_BYTES = 8 * 1024 - 1;

  private static final int CHUNKS = 64;
  private static final int BYTES_PER_SLOT = 128;

  /** The number of adjacent slots in which a key can be stored. */
  private static final int ASSOCIATIVITY = 8;

  // Record layout: row capacity, row length, key length, key, row.
  private static final int ROW_LENGTH_OFFSET = 4;
  private static final int KEY_LENGTH_OFFSET = 8;
  private static final int KEY_OFFSET = 12;

  private static final int NONE = -1;

  private final int chunkBytes;

  /** The ring of byte arrays that holds the cached rows. Each array is allocated on first use. */
  private final byte[][] chunks = new byte[CHUNKS][0];

  private final int[] hashes;

  /**
   * For each hash table slot, the byte position of its record in the ring of arrays. A slot is free
   * if its position is below {@link #oldestPosition}, because that record's array was reused.
   */
  private final long[] positions;

  private long oldestPosition;
  private long writePosition;

  public RecentWriteCache(MemoryBudget.Heap heap) {
    this((int) (heap.recentWriteBytes() / CHUNKS));
  }

  /**
   * Visible for testing.
   *
   * @param chunkBytes must be a power of two
   */
  RecentWriteCache(int chunkBytes) {
    this.chunkBytes = chunkBytes;
    this.hashes = new int[CHUNKS * chunkBytes / BYTES_PER_SLOT];
    this.positions = new long[hashes.length];
    Arrays.fill(positions, NONE);
  }

  /** Returns the latest version, or null if the key is not cached or does not exist. */
  @Nullable VersionedValue get(ByteString key) {
    int slot = slotOf(key);
    if (slot == NONE) {
      return null;
    }
    byte[] chunk = chunks[chunkOf(positions[slot])];
    int offset = offsetOf(positions[slot]);
    int row = offset + KEY_OFFSET + key.size();
    return VersionedValue.decodeLatestRow(
        Arrays.copyOfRange(chunk, row, row + BigEndian.getInt(chunk, offset + ROW_LENGTH_OFFSET)));
  }

  /** Caches the latest version of a key in a transaction that is being committed. */
  public void update(VersionChain chain) {
    ByteString key = chain.key();
    VersionedValue newest = chain.newest();
    boolean withValue =
        newest != null && chain.isValueRead() && newest.valueBytes() <= MAX_VALUE_BYTES;
    int slot = slotOf(key);
    if (slot != NONE) {
      if (newest != null && overwrite(positions[slot], key, newest, withValue)) {
        return;
      }
      positions[slot] = NONE;
    }
    if (newest == null || KEY_OFFSET + key.size() + newest.rowBytes(withValue) > chunkBytes) {
      return;
    }
    slot = oldestSlot(key);
    hashes[slot] = key.hashCode();
    positions[slot] = append(key, newest.rowBytes(withValue));
    overwrite(positions[slot], key, newest, withValue);
  }

  /** Updates a record in place, or returns false if the version exceeds its capacity. */
  private boolean overwrite(
      long position, ByteString key, VersionedValue version, boolean withValue) {
    byte[] chunk = chunks[chunkOf(position)];
    int offset = offsetOf(position);
    if (version.rowBytes(withValue) > BigEndian.getInt(chunk, offset)) {
      return false;
    }
    BigEndian.putInt(chunk, offset + ROW_LENGTH_OFFSET, version.rowBytes(withValue));
    version.encode(chunk, offset + KEY_OFFSET + key.size(), withValue);
    return true;
  }

  /** Appends a record with the key but no row yet, and returns its position. */
  private long append(ByteString key, int capacity) {
    int bytes = KEY_OFFSET + key.size() + capacity;
    if (offsetOf(writePosition) + bytes > chunkBytes) {
      writePosition += chunkBytes - offsetOf(writePosition);
    }
    long position = writePosition;
    int offset = offsetOf(position);
    oldestPosition = Math.max(0, position - offset - (CHUNKS - 1L) * chunkBytes);
    if (chunks[chunkOf(position)].length == 0) {
      chunks[chunkOf(position)] = new byte[chunkBytes];
    }
    byte[] chunk = chunks[chunkOf(position)];
    BigEndian.putInt(chunk, offset, capacity);
    BigEndian.putInt(chunk, offset + KEY_LENGTH_OFFSET, key.size());
    key.copyTo(chunk, offset + KEY_OFFSET);
    writePosition += bytes;
    return position;
  }

  private int slotOf(ByteString key) {
    int hash = key.hashCode();
    int first = firstSlot(hash);
    for (int slot = first; slot < first + ASSOCIATIVITY; slot++) {
      if (hashes[slot] == hash
          && positions[slot] >= oldestPosition
          && hasKey(positions[slot], key)) {
        return slot;
      }
    }
    return NONE;
  }

  private boolean hasKey(long position, ByteString key) {
    byte[] chunk = chunks[chunkOf(position)];
    int offset = offsetOf(position);
    int length = BigEndian.getInt(chunk, offset + KEY_LENGTH_OFFSET);
    return key.equals(UnsafeByteOperations.unsafeWrap(chunk, offset + KEY_OFFSET, length));
  }

  private int oldestSlot(ByteString key) {
    int first = firstSlot(key.hashCode());
    int found = first;
    for (int slot = first + 1; slot < first + ASSOCIATIVITY; slot++) {
      found = positions[slot] < positions[found] ? slot : found;
    }
    return found;
  }

  /**
   * Returns the first of the adjacent slots in which a key with this hash may be stored. Uses
   * Fibonacci hashing, because sequential keys have sequential hashes.
   */
  private int firstSlot(int hash) {
    return (int) ((hash * 0x9E3779B97F4A7C15L) >>> 40) & (hashes.length - ASSOCIATIVITY);
  }

  private int chunkOf(long position) {
    return (int) (position / chunkBytes % CHUNKS);
  }

  private int offsetOf(long position) {
    return (int) position & (chunkBytes - 1);
  }
}
