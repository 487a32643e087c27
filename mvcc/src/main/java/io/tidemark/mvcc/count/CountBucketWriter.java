package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.VersionChain;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the stored key counts that let a range be counted without scanning it. The keyspace is
 * divided into contiguous ranges (buckets), and consecutive buckets form groups; each has one row
 * with its key count. A group starts at the start key of its first bucket.
 *
 * <p>A bucket is split by the entry that makes it too large, because counts scan its keys. A group
 * is split by the next entry that touches it. An undersized one is merged with its predecessor. The
 * cached counts include the entry being written; if that write fails, the whole store has failed.
 * Confined to the apply thread.
 */
public final class CountBucketWriter {
  private final RocksDbBackend backend;
  private final CountIndexConfig indexConfig;
  private final CountSpanCache buckets;
  private final CountSpanCache groups;

  /** Creates a writer whose caches of buckets and of groups each hold {@code cacheBytes}. */
  public CountBucketWriter(RocksDbBackend backend, long cacheBytes) {
    this.backend = backend;
    this.indexConfig = backend.countIndexConfig();
    this.buckets = new CountSpanCache(backend, CountKeyCodec.BUCKET, cacheBytes);
    this.groups = new CountSpanCache(backend, CountKeyCodec.GROUP, cacheBytes);
  }

  /**
   * Adds to {@code batch} the count updates for the keys that an entry created or deleted, and
   * reports those keys to the index of tombstones.
   *
   * @param changed must be in ascending key order
   */
  public void update(List<VersionChain> changed, RowBatch batch) {
    buckets.clearIfFull();
    groups.clearIfFull();
    Updater updater = new Updater(batch);
    for (VersionChain chain : changed) {
      int delta = (chain.newest() == null ? 0 : 1) - (chain.base() == null ? 0 : 1);
      if (delta != 0) {
        updater.add(chain.key(), delta);
      }
      if (delta > 0) {
        backend.tombstones().onCreate(chain.key());
      } else if (delta < 0) {
        backend.tombstones().onDelete(chain.key());
      }
    }
    updater.finish();
    backend.tombstones().beforeWrite();
  }

  /** Makes one ascending pass over the changed keys of an entry. */
  private final class Updater {
    private final RowBatch batch;
    private @Nullable CountSpan bucket;
    private @Nullable CountSpan group;

    /** The keys that the entry creates or deletes in the bucket. */
    private final Queue<ByteString> changedKeys = new ArrayDeque<>();

    private boolean shrunk;

    Updater(RowBatch batch) {
      this.batch = batch;
    }

    void add(ByteString key, int delta) {
      CountSpan current = bucket;
      if (current == null || !current.contains(key)) {
        current = enterBucket(key);
      }
      current.keyCount += delta;
      currentGroup(key).keyCount += delta;
      changedKeys.add(key);
      shrunk |= delta < 0;
    }

    private CountSpan enterBucket(ByteString key) {
      leaveBucket();
      CountSpan parentGroup = group;
      if (parentGroup == null || !parentGroup.contains(key)) {
        leaveGroup();
        parentGroup = groups.spanContaining(key);
        if (parentGroup.bucketCount > indexConfig.maxBucketsPerGroup()) {
          splitGroup(parentGroup);
          parentGroup = groups.spanContaining(key);
        }
        group = parentGroup;
      }
      CountSpan found = buckets.spanContaining(key);
      bucket = found;
      return found;
    }

    private CountSpan currentGroup(ByteString key) {
      CountSpan parentGroup = group;
      if (parentGroup == null || !parentGroup.contains(key)) {
        throw new StorageException("corrupt count index: bucket is outside its group");
      }
      return parentGroup;
    }

    void finish() {
      leaveBucket();
      leaveGroup();
    }

    private void leaveBucket() {
      CountSpan finished = bucket;
      CountSpan parentGroup = group;
      bucket = null;
      if (finished == null || parentGroup == null) {
        return;
      }
      if (finished.keyCount > indexConfig.maxKeysPerBucket()) {
        finished = splitBucket(finished, parentGroup);
      }
      changedKeys.clear();
      boolean shouldMerge =
          shrunk
              && finished.keyCount < CountIndexConfig.half(indexConfig.maxKeysPerBucket()) / 4 + 1;
      shrunk = false;
      if (shouldMerge && !finished.start.equals(parentGroup.start)) {
        CountSpan lower = buckets.previousSpan(finished);
        if (lower.keyCount + finished.keyCount
            <= CountIndexConfig.half(indexConfig.maxKeysPerBucket())) {
          buckets.merge(lower, finished);
          buckets.delete(batch, finished);
          parentGroup.bucketCount--;
          finished = lower;
        }
      }
      buckets.put(batch, finished);
    }

    private void leaveGroup() {
      CountSpan finished = group;
      group = null;
      if (finished == null) {
        return;
      }
      if (finished.bucketCount < CountIndexConfig.half(indexConfig.maxBucketsPerGroup()) / 4 + 1
          && !finished.start.isEmpty()) {
        CountSpan lower = groups.previousSpan(finished);
        if (lower.bucketCount + finished.bucketCount
            <= CountIndexConfig.half(indexConfig.maxBucketsPerGroup())) {
          groups.merge(lower, finished);
          groups.delete(batch, finished);
          finished = lower;
        }
      }
      groups.put(batch, finished);
    }

    /** Returns the last part, which has yet to be written. */
    private CountSpan splitBucket(CountSpan span, CountSpan parentGroup) {
      int half = CountIndexConfig.half(indexConfig.maxKeysPerBucket());
      CountSpan remainder = span;
      byte[] from = span.start.toByteArray();
      byte[] end = span.end == null ? null : span.end.toByteArray();
      try (RowIterator keyRows = backend.newIterator(ColumnFamily.KEYS, null, from, end, true)) {
        for (int skipped = 0; remainder.keyCount >= 2L * half; skipped++) {
          ByteString key = nextKey(keyRows);
          if (skipped == half) {
            skipped = 0;
            ByteString start = ByteString.copyFrom(key.toByteArray()); // the request is not kept
            CountSpan upper = buckets.split(remainder, start, remainder.keyCount - half, 0);
            buckets.put(batch, remainder);
            parentGroup.bucketCount++;
            remainder = upper;
          }
        }
      }
      return remainder;
    }

    /** Returns the next key that is either stored or changed; one that is both is deleted. */
    private ByteString nextKey(RowIterator keyRows) {
      while (changedKeys.isEmpty() || keyRows.isValid()) {
        ByteString stored = keyAt(keyRows, 0);
        int order =
            changedKeys.isEmpty() ? -1 : KeyComparator.compare(stored, changedKeys.element());
        if (order > 0) {
          break;
        }
        keyRows.next();
        if (order < 0) {
          return stored;
        }
        changedKeys.remove();
      }
      return changedKeys.remove();
    }

    private void splitGroup(CountSpan span) {
      int half = CountIndexConfig.half(indexConfig.maxBucketsPerGroup());
      CountSpan remainder = span;
      byte[] from = CountKeyCodec.spanKey(CountKeyCodec.BUCKET, span.start);
      byte[] end =
          span.end == null
              ? CountKeyCodec.spansUpperBound(CountKeyCodec.BUCKET)
              : CountKeyCodec.spanKey(CountKeyCodec.BUCKET, span.end);
      try (RowIterator iterator = backend.newIterator(ColumnFamily.COUNT, null, from, end, true)) {
        long keys = 0;
        for (int skipped = 0; remainder.bucketCount >= 2 * half; iterator.next(), skipped++) {
          if (skipped == half) {
            skipped = 0;
            int buckets = remainder.bucketCount - half;
            CountSpan upper =
                groups.split(remainder, keyAt(iterator, 1), remainder.keyCount - keys, buckets);
            groups.put(batch, remainder);
            keys = 0;
            remainder = upper;
          }
          keys += CountSpan.decodeKeyCount(iterator.value());
        }
      }
      groups.put(batch, remainder);
    }

    private ByteString keyAt(RowIterator iterator, int offset) {
      if (!iterator.isValid()) {
        throw new StorageException("corrupt count index: counts do not match the stored keys");
      }
      byte[] key = iterator.key();
      return UnsafeByteOperations.unsafeWrap(key, offset, key.length - offset);
    }
  }
}
