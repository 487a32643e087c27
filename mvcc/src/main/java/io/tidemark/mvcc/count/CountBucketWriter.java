package io.tidemark.mvcc.count;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.VersionChain;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the number of keys of each bucket and of each group of buckets. A group begins where one of
 * its buckets begins.
 *
 * <p>What has grown too large is split when an entry comes to it the next time, so that the keys to
 * split at are in the store; what has shrunk is joined with its neighbour. What is known here is
 * ahead of the store by the entry that is being written: if that fails, the store has failed.
 * Thread: apply.
 */
public final class CountBucketWriter {
  private final RocksDbBackend engine;
  private final CountIndexConfig shape;
  private final CountSpanCache buckets;
  private final CountSpanCache groups;

  public CountBucketWriter(RocksDbBackend engine) {
    this.engine = engine;
    this.shape = engine.shape();
    this.buckets = new CountSpanCache(engine, CountKeyCodec.BUCKET);
    this.groups = new CountSpanCache(engine, CountKeyCodec.GROUP);
  }

  /** Adds the rows that go with the keys an entry made or removed. */
  public void count(NavigableMap<ByteString, VersionChain> changed, SerializedWriteBatch batch) {
    buckets.trim();
    groups.trim();
    Updater walk = new Updater(batch);
    for (Map.Entry<ByteString, VersionChain> entry : changed.entrySet()) {
      VersionChain chain = entry.getValue();
      int net = (chain.newest() == null ? 0 : 1) - (chain.base() == null ? 0 : 1);
      if (net != 0) {
        walk.add(entry.getKey(), net);
      }
    }
    walk.finish();
  }

  /** One pass over the keys of an entry, ascending. */
  private final class Updater {
    private final SerializedWriteBatch batch;
    private @Nullable CountSpan bucket;
    private @Nullable CountSpan group;
    private boolean shrunk;

    Updater(SerializedWriteBatch batch) {
      this.batch = batch;
    }

    void add(ByteString key, int net) {
      CountSpan at = bucket;
      if (at == null || !at.contains(key)) {
        at = enter(key);
      }
      at.keys += net;
      owner(key).keys += net;
      shrunk |= net < 0;
    }

    private CountSpan enter(ByteString key) {
      leaveBucket();
      CountSpan owner = group;
      if (owner == null || !owner.contains(key)) {
        leaveGroup();
        owner = groups.covering(key);
        if (owner.buckets > shape.groupBuckets()) {
          splitGroup(owner);
          owner = groups.covering(key);
        }
        group = owner;
      }
      CountSpan found = buckets.covering(key);
      if (found.keys > shape.bucketKeys()) {
        splitBucket(found, owner);
        found = buckets.covering(key);
      }
      bucket = found;
      return found;
    }

    private CountSpan owner(ByteString key) {
      CountSpan owner = group;
      if (owner == null || !owner.contains(key)) {
        throw new StorageException("a bucket lies outside its group");
      }
      return owner;
    }

    void finish() {
      leaveBucket();
      leaveGroup();
    }

    private void leaveBucket() {
      CountSpan left = bucket;
      CountSpan owner = group;
      bucket = null;
      if (left == null || owner == null) {
        return;
      }
      boolean joins = shrunk && left.keys < CountIndexConfig.half(shape.bucketKeys()) / 4 + 1;
      shrunk = false;
      if (joins && !left.start.equals(owner.start)) {
        CountSpan lower = buckets.before(left);
        if (lower.keys + left.keys <= CountIndexConfig.half(shape.bucketKeys())) {
          buckets.merge(lower, left);
          buckets.delete(batch, left);
          owner.buckets--;
          left = lower;
        }
      }
      buckets.put(batch, left);
    }

    private void leaveGroup() {
      CountSpan left = group;
      group = null;
      if (left == null) {
        return;
      }
      if (left.buckets < CountIndexConfig.half(shape.groupBuckets()) / 4 + 1
          && !left.start.isEmpty()) {
        CountSpan lower = groups.before(left);
        if (lower.buckets + left.buckets <= CountIndexConfig.half(shape.groupBuckets())) {
          groups.merge(lower, left);
          groups.delete(batch, left);
          left = lower;
        }
      }
      groups.put(batch, left);
    }

    private void splitBucket(CountSpan whole, CountSpan owner) {
      int half = CountIndexConfig.half(shape.bucketKeys());
      CountSpan rest = whole;
      byte[] from = whole.start.toByteArray();
      byte[] end = whole.end == null ? null : whole.end.toByteArray();
      try (RowIterator live = engine.scan(ColumnFamily.LIVE, null, from, end, true)) {
        for (int passed = 0; rest.keys >= 2L * half; live.next(), passed++) {
          if (passed == half) {
            passed = 0;
            CountSpan upper = buckets.split(rest, keyAt(live, 0), rest.keys - half, 0);
            buckets.put(batch, rest);
            owner.buckets++;
            rest = upper;
          }
        }
      }
      buckets.put(batch, rest);
    }

    private void splitGroup(CountSpan whole) {
      int half = CountIndexConfig.half(shape.groupBuckets());
      CountSpan rest = whole;
      byte[] from = CountKeyCodec.spanKey(CountKeyCodec.BUCKET, whole.start);
      byte[] end =
          whole.end == null
              ? CountKeyCodec.afterSpans(CountKeyCodec.BUCKET)
              : CountKeyCodec.spanKey(CountKeyCodec.BUCKET, whole.end);
      try (RowIterator scan = engine.scan(ColumnFamily.COUNT, null, from, end, true)) {
        long keys = 0;
        for (int passed = 0; rest.buckets >= 2 * half; scan.next(), passed++) {
          if (passed == half) {
            passed = 0;
            int buckets = rest.buckets - half;
            CountSpan upper = groups.split(rest, keyAt(scan, 1), rest.keys - keys, buckets);
            groups.put(batch, rest);
            keys = 0;
            rest = upper;
          }
          keys += CountSpan.keys(scan.value());
        }
      }
      groups.put(batch, rest);
    }

    private ByteString keyAt(RowIterator scan, int offset) {
      if (!scan.valid()) {
        throw new StorageException("the counts don't agree with the keys");
      }
      byte[] key = scan.key();
      return UnsafeByteOperations.unsafeWrap(key, offset, key.length - offset);
    }
  }
}
