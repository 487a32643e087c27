package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.model.StorageException;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * A RocksDB iterator over one column family that also owns its read options and upper bound. Not
 * thread-safe.
 */
public final class RowIterator implements AutoCloseable {
  private final RocksIterator iterator;
  private final ReadOptions options;
  private final @Nullable Slice upperBound;

  private NavigableMap<byte[], TombstoneRange> tombstones = TombstoneIndex.EMPTY;
  private byte @Nullable [] end;
  private @Nullable GapCache gapCache;

  /** The key after which the next range of tombstones starts, or null if none is ahead. */
  private byte @Nullable [] keyBeforeTombstones;

  /** The current key, if it has been read. */
  private byte @Nullable [] currentKey;

  /** Whether only tombstones remain, so that RocksDB's iterator was not moved. */
  private boolean exhausted;

  RowIterator(RocksIterator iterator, ReadOptions options, @Nullable Slice upperBound) {
    this.iterator = iterator;
    this.options = options;
    this.upperBound = upperBound;
  }

  /** Makes forward iteration up to {@code end} seek past the given ranges. */
  void skipTombstones(NavigableMap<byte[], TombstoneRange> tombstones, byte @Nullable [] end) {
    this.tombstones = tombstones;
    this.end = end;
  }

  /** Like {@link #skipTombstones}, and adds the gaps that are slow to cross to the cache. */
  void skipGaps(GapCache cache, byte @Nullable [] end) {
    gapCache = cache;
    skipTombstones(cache.gaps, end);
  }

  /** Tells the {@link GapCache}, if there is one, that the current row is not live. */
  public void reportGap() {
    if (gapCache != null) {
      gapCache.add(key());
    }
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
      throw RocksDbBackend.storageException("scan", e);
    }
    return false;
  }

  public byte[] key() {
    byte[] key = iterator.key();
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

  /** Copies as much of the value as fits into {@code start} and returns the value's full length. */
  public int value(byte[] start) {
    return iterator.value(start);
  }

  public void next() {
    if (keyBeforeTombstones != null) {
      byte[] key = currentKey == null ? iterator.key() : currentKey;
      if (!TombstoneRange.isBelow(key, keyBeforeTombstones)) {
        seek(TombstoneRange.successor(key));
        return;
      }
    }
    if (gapCache == null) {
      iterator.next();
    } else {
      byte[] from = currentKey == null ? iterator.key() : currentKey;
      long startNanos = System.nanoTime();
      iterator.next();
      gapCache.onMoved(from, startNanos + GapCache.SLOW_STEP_NANOS);
    }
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
    long startNanos = gapCache == null ? 0 : System.nanoTime();
    iterator.seek(target);
    if (gapCache != null) {
      gapCache.onMoved(target, startNanos + GapCache.SLOW_SEEK_NANOS);
    }
  }

  public void prev() {
    currentKey = null;
    iterator.prev();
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
    if (upperBound != null) {
      upperBound.close();
    }
  }
}
