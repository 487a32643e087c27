package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches recently used key ranges with their key counts ({@link CountSpan}s), including the changes
 * of the entry being applied. A miss reads from RocksDB. When the cache is full, it is cleared
 * before the next entry. Confined to the apply thread.
 */
final class CountSpanCache {
  private static final int SPAN_OVERHEAD_BYTES = 200;

  private final RocksDbBackend backend;
  private final byte code;
  private final long maxBytes;
  private final NavigableMap<ByteString, CountSpan> cache = new TreeMap<>(KeyComparator::compare);

  /** The size of the spans that were added since the cache was cleared. */
  private long bytes;

  CountSpanCache(RocksDbBackend backend, byte code, long maxBytes) {
    this.maxBytes = maxBytes;
    this.backend = backend;
    this.code = code;
  }

  /**
   * Clears the cache if it is full. Call only between entries, when every cached change is also in
   * the store.
   */
  void clearIfFull() {
    if (bytes > maxBytes) {
      bytes = 0;
      cache.clear();
    }
  }

  /**
   * Returns the span that contains {@code key}. If none is stored yet, returns an empty one that
   * covers the whole keyspace.
   */
  CountSpan spanContaining(ByteString key) {
    Map.Entry<ByteString, CountSpan> cached = cache.floorEntry(key);
    if (cached != null && cached.getValue().contains(key)) {
      return cached.getValue();
    }
    CountSpan loaded = read(key);
    add(loaded);
    return loaded;
  }

  /** Returns the predecessor of {@code span}, which must not be the first span. */
  CountSpan previousSpan(CountSpan span) {
    Map.Entry<ByteString, CountSpan> cached = cache.lowerEntry(span.start);
    if (cached != null && span.start.equals(cached.getValue().end)) {
      return cached.getValue();
    }
    CountSpan loaded = readPrevious(span.start);
    add(loaded);
    return loaded;
  }

  /**
   * Splits {@code span} at {@code at} and returns the upper part, which receives the given numbers
   * of keys and buckets.
   */
  CountSpan split(CountSpan span, ByteString at, long keys, int buckets) {
    CountSpan upper = new CountSpan(at, span.end, keys, buckets);
    span.end = at;
    span.keyCount -= keys;
    span.bucketCount -= buckets;
    add(upper);
    return upper;
  }

  /** Merges {@code upper} into its predecessor {@code lower}. */
  void merge(CountSpan lower, CountSpan upper) {
    lower.end = upper.end;
    lower.keyCount += upper.keyCount;
    lower.bucketCount += upper.bucketCount;
    cache.remove(upper.start);
  }

  void put(RowBatch batch, CountSpan span) {
    batch.put(ColumnFamily.COUNT, CountKeyCodec.spanKey(code, span.start), span.encode(code));
  }

  void delete(RowBatch batch, CountSpan span) {
    batch.delete(ColumnFamily.COUNT, CountKeyCodec.spanKey(code, span.start));
  }

  private void add(CountSpan span) {
    cache.put(span.start, span);
    bytes += SPAN_OVERHEAD_BYTES + span.start.size() + (span.end == null ? 0 : span.end.size());
  }

  private CountSpan read(ByteString key) {
    byte[] at = CountKeyCodec.spanKey(code, key);
    try (RowIterator iterator = backend.newIteratorForPrev(ColumnFamily.COUNT, at)) {
      return iterator.isValid() && iterator.key()[0] == code
          ? decodeCurrent(iterator)
          : new CountSpan(ByteString.EMPTY, null, 0, code == CountKeyCodec.GROUP ? 1 : 0);
    }
  }

  private CountSpan readPrevious(ByteString start) {
    try (RowIterator iterator =
        backend.newIteratorForPrev(ColumnFamily.COUNT, CountKeyCodec.spanKey(code, start))) {
      if (iterator.isValid() && start.equals(currentStartKey(iterator))) {
        iterator.prev();
      }
      if (!iterator.isValid() || iterator.key()[0] != code) {
        throw new StorageException("corrupt count index: the first span is missing");
      }
      return decodeCurrent(iterator);
    }
  }

  private CountSpan decodeCurrent(RowIterator iterator) {
    ByteString start = Objects.requireNonNull(currentStartKey(iterator));
    byte[] row = iterator.value();
    iterator.next();
    return new CountSpan(
        start,
        currentStartKey(iterator),
        CountSpan.decodeKeyCount(row),
        CountSpan.decodeBucketCount(row));
  }

  private @Nullable ByteString currentStartKey(RowIterator iterator) {
    if (!iterator.isValid()) {
      return null;
    }
    byte[] key = iterator.key();
    return key[0] == code ? UnsafeByteOperations.unsafeWrap(CountKeyCodec.spanStart(key)) : null;
  }
}
