package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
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
final class SweepSlice {
  // Stepping over many single deletions of one key is slow, stepping over one range deletion isn't.
  private static final int RANGE_DELETE_FROM = 64;

  /** Keys are held until the end of a slice, and may be as large as a request. */
  private static final long KEY_BYTES_MAX = 4L * 1024 * 1024;

  private final Engine engine;
  private final int rowsMax;
  private final CompactionListener listener;
  private long freedBytes;
  private final AtomicLong removedVersions = new AtomicLong();

  SweepSlice(Engine engine, int rowsMax, CompactionListener listener) {
    this.engine = engine;
    this.rowsMax = rowsMax;
    this.listener = listener;
  }

  /** Does the next slice of the round that is under way and returns the state after it. */
  SweepState run(SweepState state) {
    RawBatch batch = new RawBatch(rowsMax * 32);
    SettledSlice settled = new SettledSlice(engine, batch, state.main());
    Map<ByteString, List<Long>> superseded = new TreeMap<>(KeyOrder::compare);
    long removed = 0;
    long versions = 0;
    long doomed = 0;
    long kept = 0;
    int rows = 0;
    long keyBytes = 0;
    SweepState next;
    byte[] end = KeyLayout.revKey(state.target() + 1, 0);
    byte[] from = KeyLayout.revKey(state.main(), state.sub());
    try (Scan scan = engine.scan(Family.REV, null, from, end, false)) {
      for (; scan.valid() && rows < rowsMax && keyBytes < KEY_BYTES_MAX; scan.next(), rows++) {
        byte[] value = scan.value();
        RevRow row = RevRow.decode(scan.key(), value);
        ByteString key = RevRow.copyOfKey(value);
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
      byte[] oldest = KeyLayout.revKey(0, 0);
      batch.deleteRange(engine.familyId(Family.REV), oldest, KeyLayout.revKey(state.target(), 0));
      removeRuns(batch, state.target());
    }
    batch.put(engine.familyId(Family.META), SweepState.key(), next.encode());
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

  private static SweepState advanced(
      SweepState state, Scan scan, long removed, long doomed, long kept) {
    boolean more = scan.valid();
    byte[] at = more ? scan.key() : KeyLayout.revKey(state.target() + 1, 0);
    SweepState walked =
        new SweepState(
            state.swept(),
            state.target(),
            KeyLayout.main(at),
            KeyLayout.revSub(at),
            state.removedBytes() + removed,
            state.doomedBytes() + doomed,
            state.keptBytes() + kept);
    return more ? walked : walked.finish();
  }

  /** Looking back to the target takes the changes behind it and no others. */
  private void removeRuns(RawBatch batch, long target) {
    for (int level = 0; level <= engine.shape().levels(); level++) {
      byte[] end = CountLayout.runKey(level, target + 1);
      batch.deleteRange(engine.familyId(Family.COUNT), CountLayout.runKey(level, 0), end);
    }
  }

  private void remove(RawBatch batch, ByteString key, List<Long> revisions) {
    int hist = engine.familyId(Family.HIST);
    if (revisions.size() < RANGE_DELETE_FROM) {
      revisions.forEach(main -> batch.singleDelete(hist, KeyLayout.histKey(key, main)));
      return;
    }
    // Newest first on disk: the range runs from the newest to just behind the oldest.
    long oldest = revisions.get(0);
    long newest = revisions.get(revisions.size() - 1);
    batch.deleteRange(hist, KeyLayout.histKey(key, newest), KeyLayout.histKey(key, oldest - 1));
  }
}
