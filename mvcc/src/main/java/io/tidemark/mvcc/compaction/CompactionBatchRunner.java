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
  private static final int RANGE_DELETE_THRESHOLD = 64;

  /** Keys are held until the end of a slice, and may be as large as a request. */
  private static final long MAX_KEY_BYTES = 4L * 1024 * 1024;

  private final RocksDbBackend backend;
  private final int maxRows;
  private final CompactionListener listener;
  private long freedBytes;
  private final AtomicLong removedVersions = new AtomicLong();

  public CompactionBatchRunner(RocksDbBackend backend, int maxRows, CompactionListener listener) {
    this.backend = backend;
    this.maxRows = maxRows;
    this.listener = listener;
  }

  /** Does the next slice of the round that is under way and returns the state after it. */
  public CompactionState run(CompactionState state) {
    SerializedWriteBatch batch = new SerializedWriteBatch(maxRows * 32);
    RetainedVersionsWriter retained = new RetainedVersionsWriter(backend, batch, state.nextMain());
    Map<ByteString, List<Long>> superseded = new TreeMap<>(KeyComparator::compare);
    long removed = 0;
    long versions = 0;
    long pendingDelete = 0;
    long kept = 0;
    int rows = 0;
    long keyBytes = 0;
    CompactionState next;
    byte[] end = KeyCodec.revKey(state.targetRevision() + 1, 0);
    byte[] from = KeyCodec.revKey(state.nextMain(), state.nextSub());
    try (RowIterator iterator = backend.newIterator(ColumnFamily.REV, null, from, end, false)) {
      for (;
          iterator.isValid() && rows < maxRows && keyBytes < MAX_KEY_BYTES;
          iterator.next(), rows++) {
        byte[] value = iterator.value();
        RevisionRow row = RevisionRow.decode(iterator.key(), value);
        ByteString key = RevisionRow.copyOfKey(value);
        keyBytes += key.size();
        retained.add(key, row);
        if (row.supersedes()) {
          superseded.computeIfAbsent(key, first -> new ArrayList<>(1)).add(row.prevRevision());
          removed += row.prevRowBytes();
        }
        // A tombstone counts when it is passed, not when a later put supersedes it.
        versions += (row.hasPrevKv() ? 1 : 0) + (row.version().tombstone() ? 1 : 0);
        freedBytes += row.prevRowBytes() + row.bytes() + row.version().value().size();
        if (row.version().modRevision() < state.targetRevision()) {
          pendingDelete += row.bytes();
        } else {
          kept += row.bytes();
        }
      }
      next = nextState(state, iterator, removed, pendingDelete, kept);
    }
    retained.finish();
    superseded.forEach((key, revisions) -> deleteVersions(batch, key, revisions));
    removedVersions.addAndGet(versions);
    if (!next.isInProgress()) {
      byte[] oldest = KeyCodec.revKey(0, 0);
      batch.deleteRange(
          backend.columnFamilyId(ColumnFamily.REV),
          oldest,
          KeyCodec.revKey(state.targetRevision(), 0));
      deleteRollups(batch, state.targetRevision());
    }
    batch.put(backend.columnFamilyId(ColumnFamily.META), CompactionState.key(), next.encode());
    listener.beforeBatch(!next.isInProgress());
    backend.write(batch.toBytes());
    listener.afterBatch(!next.isInProgress());
    return next;
  }

  /** What was removed from the files since this was last asked, values of {@code rev} included. */
  long getAndResetFreedBytes() {
    long freed = freedBytes;
    freedBytes = 0;
    return freed;
  }

  /** Key versions and tombstones removed since the last call. Any thread. */
  long getAndResetRemovedVersions() {
    return removedVersions.getAndSet(0);
  }

  private static CompactionState nextState(
      CompactionState state, RowIterator iterator, long removed, long pendingDelete, long kept) {
    boolean more = iterator.isValid();
    byte[] at = more ? iterator.key() : KeyCodec.revKey(state.targetRevision() + 1, 0);
    CompactionState updated =
        new CompactionState(
            state.finishedRevision(),
            state.targetRevision(),
            KeyCodec.mainRevision(at),
            KeyCodec.subRevision(at),
            state.removedBytes() + removed,
            state.pendingDeleteBytes() + pendingDelete,
            state.targetRevisionBytes() + kept);
    return more ? updated : updated.finish();
  }

  /** Looking back to the target takes the changes behind it and no others. */
  private void deleteRollups(SerializedWriteBatch batch, long target) {
    for (int level = 0; level <= backend.countIndexConfig().levels(); level++) {
      byte[] end = CountKeyCodec.rollupKey(level, target + 1);
      batch.deleteRange(
          backend.columnFamilyId(ColumnFamily.COUNT), CountKeyCodec.rollupKey(level, 0), end);
    }
  }

  private void deleteVersions(SerializedWriteBatch batch, ByteString key, List<Long> revisions) {
    int hist = backend.columnFamilyId(ColumnFamily.HIST);
    if (revisions.size() < RANGE_DELETE_THRESHOLD) {
      revisions.forEach(main -> batch.singleDelete(hist, KeyCodec.histKey(key, main)));
      return;
    }
    // Newest first on disk: the range runs from the newest to just behind the oldest.
    long oldest = revisions.get(0);
    long newest = revisions.get(revisions.size() - 1);
    batch.deleteRange(hist, KeyCodec.histKey(key, newest), KeyCodec.histKey(key, oldest - 1));
  }
}
