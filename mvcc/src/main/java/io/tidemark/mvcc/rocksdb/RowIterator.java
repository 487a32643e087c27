package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.model.StorageException;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Status;

/**
 * A RocksDB iterator over one column family that also owns its read options and bounds. Not
 * thread-safe.
 */
public final class RowIterator implements AutoCloseable {
  private final RocksIterator iterator;
  private final ReadOptions options;
  private final List<Slice> bounds;

  /** Allocating an array through JNI costs several times as much as copying from this one. */
  private final byte[] scratch = new byte[128];

  private NavigableMap<byte[], TombstoneRange> tombstones = TombstoneIndex.EMPTY;
  private byte @Nullable [] end;

  /** The key after which the next range of tombstones starts, or null if none is ahead. */
  private byte @Nullable [] keyBeforeTombstones;

  /** The current key, if it has been read. */
  private byte @Nullable [] currentKey;

  /** Whether only tombstones remain, so that RocksDB's iterator was not moved. */
  private boolean exhausted;

  private boolean incomplete;

  RowIterator(RocksIterator iterator, ReadOptions options, List<Slice> bounds) {
    this.iterator = iterator;
    this.options = options;
    this.bounds = bounds;
  }

  /** Makes iteration up to {@code end} seek past the given ranges. */
  void skipTombstones(NavigableMap<byte[], TombstoneRange> tombstones, byte @Nullable [] end) {
    this.tombstones = tombstones;
    this.end = end;
  }

  /**
   * Returns whether the iterator is positioned on a row.
   *
   * @throws StorageException on a RocksDB error, so that an error is never mistaken for the end
   */
  public boolean isValid() {
    if (exhausted) {
      return false;
    }
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
    } catch (RocksDBException e) {
      incomplete =
          options.maxSkippableInternalKeys() > 0
              && e.getStatus() != null
              && e.getStatus().getCode() == Status.Code.Incomplete;
      if (!incomplete) {
        throw RocksDbBackend.storageException("scan", e);
      }
    }
    return false;
  }

  /**
   * Returns whether {@link #isValid} has been false because the iterator reached its limit on
   * deleted rows ({@code max_skippable_internal_keys}), and not its end.
   */
  public boolean isIncomplete() {
    return incomplete;
  }

  /** Returns whether the iterator is on {@code key}; false, too, after an error. */
  public boolean isAt(byte[] key) {
    if (exhausted || !iterator.isValid()) {
      return false;
    }
    return key.length > scratch.length
        ? Arrays.equals(iterator.key(), key)
        : iterator.key(scratch) == key.length
            && Arrays.equals(scratch, 0, key.length, key, 0, key.length);
  }

  public byte[] key() {
    int length = iterator.key(scratch);
    byte[] key = length <= scratch.length ? Arrays.copyOf(scratch, length) : iterator.key();
    currentKey = key;
    return key;
  }

  /** Copies the key into {@code into}, which must have the key's length. */
  public void key(byte[] into) {
    iterator.key(into);
  }

  public byte[] value() {
    return iterator.value();
  }

  /** Like {@link #value()}, but faster if most rows have few bytes. */
  public byte[] smallValue() {
    int length = iterator.value(scratch);
    return length <= scratch.length ? Arrays.copyOf(scratch, length) : iterator.value();
  }

  /** Copies as much of the value as fits into {@code start} and returns the value's full length. */
  public int value(byte[] start) {
    return iterator.value(start);
  }

  /** Copies the value if it has {@code length} bytes, and returns its real length. */
  public int value(byte[] into, int offset, int length) {
    return iterator.value(into, offset, length);
  }

  public void next() {
    if (keyBeforeTombstones != null) {
      byte[] key = currentKey == null ? iterator.key() : currentKey;
      if (!TombstoneRange.isBelow(key, keyBeforeTombstones)) {
        seek(TombstoneRange.successor(key));
        return;
      }
    }
    iterator.next();
    currentKey = null;
  }

  public void seek(byte[] key) {
    currentKey = null;
    TombstoneRange range = TombstoneRange.containing(tombstones, key);
    byte[] target = range == null ? key : range.before;
    if (target == null || (range != null && !TombstoneRange.isBelow(target, end))) {
      exhausted = true;
      return;
    }
    exhausted = false;
    byte[] next = tombstones.ceilingKey(target);
    keyBeforeTombstones = next != null && TombstoneRange.isBelow(next, end) ? next : null;
    iterator.seek(target);
  }

  public void prev() {
    if (tombstones.isEmpty() || !skipTombstonesBefore(currentKey == null ? key() : currentKey)) {
      currentKey = null;
      iterator.prev();
    }
  }

  void seekToLast() {
    if (!skipTombstonesBefore(end)) {
      iterator.seekToLast();
    }
  }

  private boolean skipTombstonesBefore(byte @Nullable [] key) {
    TombstoneRange range = TombstoneRange.preceding(tombstones, key);
    if (range != null) {
      seekForPrev(range.after);
    }
    return range != null;
  }

  /** Moves to the last row at or before {@code key}. */
  public void seekForPrev(byte[] key) {
    currentKey = null;
    exhausted = false;
    iterator.seekForPrev(key);
  }

  @Override
  public void close() {
    iterator.close();
    options.close();
    bounds.forEach(Slice::close);
  }
}
