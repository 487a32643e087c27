package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The buckets, or the groups, that the apply thread has met lately, as they are with all that was
 * written and with the entry in the making; the others are read when they are met. Bounded in
 * number: when it is full, it is emptied between two entries. Thread: apply.
 */
final class CountSpanCache {
  // About 300 bytes each: 5 MB.
  private static final int MAX_CACHED_SPANS = 16_384;

  private final RocksDbBackend backend;
  private final byte code;
  private final NavigableMap<ByteString, CountSpan> cache = new TreeMap<>(KeyComparator::compare);

  CountSpanCache(RocksDbBackend backend, byte code) {
    this.backend = backend;
    this.code = code;
  }

  /** Between two entries: what is known here is in the store too. */
  void clearIfFull() {
    if (cache.size() > MAX_CACHED_SPANS) {
      cache.clear();
    }
  }

  /** The span that {@code key} belongs to; the first one if there is none yet. */
  CountSpan spanContaining(ByteString key) {
    Map.Entry<ByteString, CountSpan> cached = cache.floorEntry(key);
    if (cached != null && cached.getValue().contains(key)) {
      return cached.getValue();
    }
    CountSpan loaded = read(key);
    cache.put(loaded.start, loaded);
    return loaded;
  }

  /** The span that ends where this one begins, which isn't the first one. */
  CountSpan previousSpan(CountSpan span) {
    Map.Entry<ByteString, CountSpan> cached = cache.lowerEntry(span.start);
    if (cached != null && span.start.equals(cached.getValue().end)) {
      return cached.getValue();
    }
    CountSpan loaded = readPrevious(span.start);
    cache.put(loaded.start, loaded);
    return loaded;
  }

  /** Cuts {@code span} at {@code at}; the caller says how many keys and buckets go over. */
  CountSpan split(CountSpan span, ByteString at, long keys, int buckets) {
    CountSpan upper = new CountSpan(at, span.end, keys, buckets);
    span.end = at;
    span.keyCount -= keys;
    span.bucketCount -= buckets;
    cache.put(at, upper);
    return upper;
  }

  /** Makes {@code upper} part of {@code lower}, which ends where it begins. */
  void merge(CountSpan lower, CountSpan upper) {
    lower.end = upper.end;
    lower.keyCount += upper.keyCount;
    lower.bucketCount += upper.bucketCount;
    cache.remove(upper.start);
  }

  void put(SerializedWriteBatch batch, CountSpan span) {
    batch.put(
        backend.columnFamilyId(ColumnFamily.COUNT),
        CountKeyCodec.spanKey(code, span.start),
        span.encode(code));
  }

  void delete(SerializedWriteBatch batch, CountSpan span) {
    batch.delete(
        backend.columnFamilyId(ColumnFamily.COUNT), CountKeyCodec.spanKey(code, span.start));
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
        throw new StorageException("the first span of the counts is missing");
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
