package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.count.CountBucketWriter;
import io.tidemark.mvcc.count.KeyCountDeltas;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.OffHeapWriteBatch;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Turns what an entry did into rows of one write batch, and accounts for their size. */
public final class TxnBatchWriter {
  /** Rows beyond these wait in native memory. */
  private static final int HEAP_BYTES_MAX = 8 * 1024 * 1024;

  private final RocksDbBackend engine;
  private final SerializedWriteBatch batch;
  private final int cur;
  private final int hist;
  private final int rev;
  private final int live;
  private final int settled;
  private final int count;
  private @Nullable OffHeapWriteBatch large;
  private long addedBytes;
  private boolean turnover;

  /**
   * @param batch emptied, and used until these rows are finished
   */
  public TxnBatchWriter(RocksDbBackend engine, SerializedWriteBatch batch) {
    this.engine = engine;
    this.batch = batch;
    batch.clear();
    this.cur = engine.familyId(ColumnFamily.CUR);
    this.hist = engine.familyId(ColumnFamily.HIST);
    this.rev = engine.familyId(ColumnFamily.REV);
    this.live = engine.familyId(ColumnFamily.LIVE);
    this.settled = engine.familyId(ColumnFamily.SETTLED);
    this.count = engine.familyId(ColumnFamily.COUNT);
  }

  /**
   * Rows added less rows removed so far, in bytes of keys and values. The value of a row of {@code
   * rev} doesn't count: it stands in {@code cur} or {@code hist} too, and a quota is about data.
   */
  public long addedBytes() {
    return addedBytes;
  }

  /** Whether a key came to be or ceased to be. */
  public boolean hasTurnover() {
    return turnover;
  }

  public void events(List<WriteEvent> events) {
    KeyCountDeltas nets =
        new KeyCountDeltas(
            (key, value) -> {
              turnover = true;
              batch.put(count, key, value);
              moveOutIfLarge();
            });
    for (WriteEvent event : events) {
      VersionedValue version = event.version();
      nets.change(version.mod(), event.key(), event.before() != null, !version.tombstone());
      VersionedValue before = event.before();
      if (before != null && event.supersedes()) {
        superseded(event.key(), before, event.version().mod());
      }
      happened(event);
      moveOutIfLarge();
    }
    nets.finish();
  }

  public void newest(Map<ByteString, VersionChain> changed) {
    for (Map.Entry<ByteString, VersionChain> entry : changed.entrySet()) {
      ByteString key = entry.getKey();
      VersionedValue base = entry.getValue().base();
      VersionedValue newest = entry.getValue().newest();
      if (base != null) {
        addedBytes -= newestBytes(key, base);
      }
      if (newest != null) {
        addedBytes += newestBytes(key, newest);
        present(key, newest);
        if (base == null) {
          batch.beginPut(live, key, 0);
        }
      } else if (base != null) {
        batch.delete(cur, key);
        batch.delete(live, key);
      }
      moveOutIfLarge();
    }
  }

  /** The numbers of keys after the entry. */
  public void counts(CountBucketWriter buckets, NavigableMap<ByteString, VersionChain> changed) {
    buckets.count(changed, batch);
  }

  /** The version at {@code main} is kept, and {@code rev} never had it. */
  public void settled(ByteString key, long main) {
    batch.beginPut(settled, KeyCodec.settledKey(main, key), 0);
  }

  public void unsettled(ByteString key, long main) {
    batch.delete(settled, KeyCodec.settledKey(main, key));
  }

  public void sweep(CompactionState state) {
    batch.put(engine.familyId(ColumnFamily.META), CompactionState.key(), state.encode());
  }

  public void table(byte[] tableKey, ByteString value) {
    batch.beginPut(engine.familyId(ColumnFamily.SYS), tableKey, value.size());
    batch.append(value);
  }

  public void tableDelete(byte[] tableKey) {
    batch.delete(engine.familyId(ColumnFamily.SYS), tableKey);
  }

  /** Writes all rows at once, with the state that belongs to them; returns how many bytes. */
  public long write(StoreState state) {
    batch.put(engine.familyId(ColumnFamily.META), StoreState.key(), state.encode());
    OffHeapWriteBatch rest = large;
    if (rest == null) {
      engine.write(batch.toBytes());
      return batch.size();
    }
    moveOut();
    large = null;
    try (rest) {
      return engine.write(rest);
    }
  }

  private void moveOutIfLarge() {
    if (batch.size() > HEAP_BYTES_MAX) {
      moveOut();
    }
  }

  private void moveOut() {
    OffHeapWriteBatch into = large;
    if (into == null) {
      into = engine.beginLargeWrite();
      large = into;
    }
    engine.add(into, batch);
    batch.clear();
  }

  private void present(ByteString key, VersionedValue newest) {
    batch.beginPut(cur, key, newest.curRowBytes());
    batch.appendCur(newest);
  }

  private void superseded(ByteString key, VersionedValue before, long at) {
    batch.beginPut(
        hist,
        KeyCodec.histKey(key, before.mod()),
        VersionedValue.HIST_HEADER_BYTES + before.valueBytes());
    batch.append(before.sub());
    batch.append(before.create());
    batch.append(before.version());
    batch.append(before.lease());
    batch.append(at);
    batch.append(before.isHeld() ? before.value() : storedValue(key));
    addedBytes += before.histRowBytes(key);
  }

  /** Of the version before the entry. */
  private ByteString storedValue(ByteString key) {
    byte[] row = engine.get(ColumnFamily.CUR, key.toByteArray());
    if (row == null) {
      throw new StorageException("a version that an entry replaces is gone");
    }
    return VersionedValue.fromCur(row).value();
  }

  private void happened(WriteEvent event) {
    VersionedValue version = event.version();
    VersionedValue before = event.before();
    int flags =
        (version.tombstone() ? RevisionRow.TOMBSTONE : 0)
            | (event.supersedes() ? RevisionRow.SUPERSEDES : 0);
    int bytes = RevisionRow.HEADER_BYTES + event.key().size() + version.value().size();
    batch.beginPut(rev, KeyCodec.revKey(version.mod(), version.sub()), bytes);
    batch.append((byte) flags);
    batch.append(version.create());
    batch.append(version.version());
    batch.append(version.lease());
    batch.append(before == null ? 0L : before.mod());
    batch.append(before == null ? 0 : before.histRowBytes(event.key()));
    batch.append(event.key().size());
    batch.append(event.key());
    batch.append(version.value());
    addedBytes += RevisionRow.accountedBytes(event.key().size());
  }

  private static long newestBytes(ByteString key, VersionedValue version) {
    return 2L * key.size() + version.curRowBytes();
  }
}
