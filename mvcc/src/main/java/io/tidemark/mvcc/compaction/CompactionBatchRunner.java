package io.tidemark.mvcc.compaction;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One slice of physical compaction: walks a bounded number of rows of {@code rev} and removes the
 * versions they superseded; the last slice of a round then removes the walked rows below the target
 * with one range deletion. All rows of the target itself stay, since a watch may start there.
 */
public final class CompactionBatchRunner {
  // Stepping over many single deletions of one key is slow, stepping over one range deletion isn't.
  private static final int RANGE_DELETE_FROM = 64;

  /** Keys are held until the end of a slice, and may be as large as a request. */
  private static final long KEY_BYTES_MAX = 4L * 1024 * 1024;

  private final RocksDbBackend engine;
  private final int rowsMax;
  private final CompactionListener listener;
  private long freedBytes;
  private final AtomicLong removedVersions = new AtomicLong();

  public CompactionBatchRunner(RocksDbBackend engine, int rowsMax, CompactionListener listener) {
    this.engine = engine;
    this.rowsMax = rowsMax;
    this.listener = listener;
  }

  /** Does the next slice of the round that is under way and returns the state after it. */
  public CompactionState run(CompactionState state) {
    SerializedWriteBatch batch = new SerializedWriteBatch(rowsMax * 32);
    RetainedVersionsWriter settled = new RetainedVersionsWriter(engine, batch, state.main());
    Map<ByteString, List<Long>> superseded = new TreeMap<>(KeyComparator::compare);
    long removed = 0;
    long versions = 0;
    long doomed = 0;
    long kept = 0;
    int rows = 0;
    long keyBytes = 0;
    CompactionState next;
    byte[] end = KeyCodec.revKey(state.target() + 1, 0);
    byte[] from = KeyCodec.revKey(state.main(), state.sub());
    try (RowIterator scan = engine.scan(ColumnFamily.REV, null, from, end, false)) {
      for (; scan.valid() && rows < rowsMax && keyBytes < KEY_BYTES_MAX; scan.next(), rows++) {
        byte[] value = scan.value();
        RevisionRow row = RevisionRow.decode(scan.key(), value);
        ByteString key = RevisionRow.copyOfKey(value);
        keyBytes += key.size();
        settled.passed(key, row);
        if (row.supersedes()) {
          superseded.computeIfAbsent(key, first -> new ArrayList<>(1)).add(row.before());
          removed += row.beforeBytes();
        }
        // A tombstone counts when it is passed, not when a later put supersedes it.
        versions += (row.showsPrevious() ? 1 : 0) + (row.version().tombstone() ? 1 : 0);
        freedBytes += row.beforeBytes() + row.bytes() + row.version().value().size();
        if (row.version().mod() < state.target()) {
          doomed += row.bytes();
        } else {
          kept += row.bytes();
        }
      }
      next = advanced(state, scan, removed, doomed, kept);
    }
    settled.finish();
    superseded.forEach((key, revisions) -> remove(batch, key, revisions));
    removedVersions.addAndGet(versions);
    if (!next.underWay()) {
      byte[] oldest = KeyCodec.revKey(0, 0);
      batch.deleteRange(
          engine.familyId(ColumnFamily.REV), oldest, KeyCodec.revKey(state.target(), 0));
      removeRuns(batch, state.target());
    }
    batch.put(engine.familyId(ColumnFamily.META), CompactionState.key(), next.encode());
    listener.beforeBatch(!next.underWay());
    engine.write(batch.toBytes());
    listener.afterBatch(!next.underWay());
    return next;
  }

  /** What was removed from the files since this was last asked, values of {@code rev} included. */
  long takeFreedBytes() {
    long freed = freedBytes;
    freedBytes = 0;
    return freed;
  }

  /** Key versions and tombstones removed since the last call. Any thread. */
  long takeRemovedVersions() {
    return removedVersions.getAndSet(0);
  }

  private static CompactionState advanced(
      CompactionState state, RowIterator scan, long removed, long doomed, long kept) {
    boolean more = scan.valid();
    byte[] at = more ? scan.key() : KeyCodec.revKey(state.target() + 1, 0);
    CompactionState walked =
        new CompactionState(
            state.swept(),
            state.target(),
            KeyCodec.main(at),
            KeyCodec.revSub(at),
            state.removedBytes() + removed,
            state.doomedBytes() + doomed,
            state.keptBytes() + kept);
    return more ? walked : walked.finish();
  }

  /** Looking back to the target takes the changes behind it and no others. */
  private void removeRuns(SerializedWriteBatch batch, long target) {
    for (int level = 0; level <= engine.shape().levels(); level++) {
      byte[] end = CountKeyCodec.runKey(level, target + 1);
      batch.deleteRange(engine.familyId(ColumnFamily.COUNT), CountKeyCodec.runKey(level, 0), end);
    }
  }

  private void remove(SerializedWriteBatch batch, ByteString key, List<Long> revisions) {
    int hist = engine.familyId(ColumnFamily.HIST);
    if (revisions.size() < RANGE_DELETE_FROM) {
      revisions.forEach(main -> batch.singleDelete(hist, KeyCodec.histKey(key, main)));
      return;
    }
    // Newest first on disk: the range runs from the newest to just behind the oldest.
    long oldest = revisions.get(0);
    long newest = revisions.get(revisions.size() - 1);
    batch.deleteRange(hist, KeyCodec.histKey(key, newest), KeyCodec.histKey(key, oldest - 1));
  }
}
