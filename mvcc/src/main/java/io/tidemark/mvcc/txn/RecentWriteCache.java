package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What {@code cur} holds for keys that were written lately: who overwrites one again needs no read,
 * which costs as much as writing. Thread: apply, the only one that writes {@code cur}.
 *
 * <p>Rows stand in a ring of large arrays, found by a table of numbers: as objects, each collection
 * of the heap would copy all that were written since the last. A row is overwritten where it stands
 * if the new one fits. Bound: bytes; policy: the oldest array is used again, and so is the oldest
 * of the slots that a key may have. Keys with equal hashes therefore only push each other out.
 */
public final class RecentWriteCache {
  private static final int CHUNKS = 64;
  private static final int CHUNK_BYTES = 256 * 1024;
  private static final int BYTES_PER_SLOT = 128;

  /** Slots, side by side, of which a key has one. */
  private static final int ASSOCIATIVITY = 8;

  // A record: room for the row, the row's length, the key's length, the key, the row.
  private static final int ROW_LENGTH_OFFSET = 4;
  private static final int KEY_LENGTH_OFFSET = 8;
  private static final int KEY_OFFSET = 12;

  private static final int NONE = -1;

  private final int chunkBytes;

  /** Empty until they are needed. */
  private final byte[][] chunks = new byte[CHUNKS][0];

  private final int[] hashes;

  /**
   * Of each slot's record, in bytes since the ring's beginning; free if below {@link
   * #oldestPosition}.
   */
  private final long[] positions;

  private long oldestPosition;
  private long writePosition;

  public RecentWriteCache() {
    this(CHUNK_BYTES);
  }

  /** For tests; a power of two. */
  RecentWriteCache(int chunkBytes) {
    this.chunkBytes = chunkBytes;
    this.hashes = new int[CHUNKS * chunkBytes / BYTES_PER_SLOT];
    this.positions = new long[hashes.length];
    Arrays.fill(positions, NONE);
  }

  /** The newest version; null if it isn't known, or if there is none. */
  @Nullable VersionedValue get(ByteString key) {
    int slot = slotOf(key);
    if (slot == NONE) {
      return null;
    }
    byte[] chunk = chunks[chunkOf(positions[slot])];
    int offset = offsetOf(positions[slot]);
    int row = offset + KEY_OFFSET + key.size();
    return VersionedValue.decodeCurRow(
        Arrays.copyOfRange(chunk, row, row + BigEndian.getInt(chunk, offset + ROW_LENGTH_OFFSET)));
  }

  /** Takes over what an entry has changed, once that is written. */
  public void update(Map<ByteString, VersionChain> changed) {
    changed.forEach((key, chain) -> update(key, chain.newest()));
  }

  void update(ByteString key, @Nullable VersionedValue newest) {
    int slot = slotOf(key);
    if (slot != NONE) {
      if (newest != null && overwrite(positions[slot], key, newest)) {
        return;
      }
      positions[slot] = NONE;
    }
    if (newest == null || KEY_OFFSET + key.size() + newest.curRowBytes() > chunkBytes) {
      return;
    }
    slot = oldestSlot(key);
    hashes[slot] = key.hashCode();
    positions[slot] = append(key, newest.curRowBytes());
    overwrite(positions[slot], key, newest);
  }

  /** False if the record has no room for it. */
  private boolean overwrite(long position, ByteString key, VersionedValue version) {
    byte[] chunk = chunks[chunkOf(position)];
    int offset = offsetOf(position);
    if (version.curRowBytes() > BigEndian.getInt(chunk, offset)) {
      return false;
    }
    BigEndian.putInt(chunk, offset + ROW_LENGTH_OFFSET, version.curRowBytes());
    version.encodeCurRow(chunk, offset + KEY_OFFSET + key.size());
    return true;
  }

  /** Makes a record without its row, and returns its position. */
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

  /** By Fibonacci hashing: keys that count up have hashes that do. */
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
