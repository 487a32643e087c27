package io.tidemark.mvcc.compaction;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.compaction.EventGarbageCollector.Garbage;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.EventReader;
import io.tidemark.mvcc.rocksdb.LongKeyCounter;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.RevisionRow.Ref;
import io.tidemark.mvcc.schema.VersionedValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs one batch of physical compaction: scans a bounded number of {@code events} rows and deletes
 * the versions that they superseded. It lists the rows of those versions as garbage, and so those
 * of tombstones below the target revision. The changes of the target revision are kept, because a
 * watch may start there.
 *
 * <p>As with etcd's {@code keyIndex.compact}, each key keeps the version that is visible at the
 * target revision, if any, and all later versions.
 */
public final class CompactionBatchRunner {
  // From this many versions of one key on, delete them with a range tombstone, which iterators skip
  // much faster than many point tombstones.
  private static final int RANGE_DELETE_THRESHOLD = 64;

  /** Bounds the keys that a batch holds in memory; one key can be as large as a request. */
  private static final long MAX_KEY_BYTES = 1024 * 1024;

  private final RocksDbBackend backend;
  private final int maxRows;
  private final CompactionListener listener;
  private final ObjLongConsumer<NavigableMap<Long, Long>> onBatchWritten;
  private final EventReader eventReader = new EventReader();
  private long freedBytes;
  private final AtomicLong removedVersions = new AtomicLong();

  /**
   * Creates a runner.
   *
   * @param onBatchWritten receives the bytes that a batch removes, by the revision that wrote them,
   *     without those of {@code events}, and the size of the batch in bytes; may block to apply
   *     backpressure
   */
  public CompactionBatchRunner(
      RocksDbBackend backend,
      int maxRows,
      CompactionListener listener,
      ObjLongConsumer<NavigableMap<Long, Long>> onBatchWritten) {
    this.onBatchWritten = onBatchWritten;
    this.backend = backend;
    this.maxRows = maxRows;
    this.listener = listener;
  }

  /** Runs the next batch of the compaction in progress and returns the new state. */
  public CompactionState run(CompactionState state) {
    try (RowBatch batch = backend.newBatch()) {
      return run(state, batch);
    }
  }

  private CompactionState run(CompactionState state, RowBatch batch) {
    Map<ByteString, List<Long>> superseded = new TreeMap<>(KeyComparator::compare);
    List<Garbage> garbage = new ArrayList<>();
    NavigableMap<Long, Long> removedByRevision = new TreeMap<>();
    long versions = 0;
    long removedBytes = 0;
    long keyBytes = 0;
    byte[] resumeKey = null;
    byte[] end = KeyCodec.eventKey(state.targetRevision() + 1, 0);
    byte[] from = KeyCodec.eventKey(state.nextMain(), state.nextSub());
    try (RowIterator iterator = backend.newIterator(ColumnFamily.EVENTS, null, from, end, false)) {
      for (int rows = 0; iterator.isValid(); iterator.next(), rows++) {
        if (rows == maxRows || keyBytes >= MAX_KEY_BYTES) {
          resumeKey = iterator.key();
          break;
        }
        RevisionRow row = eventReader.withoutValue(iterator);
        VersionedValue change = row.version();
        keyBytes += row.key().size();
        List<Garbage> obsolete =
            Stream.of(row.replaced(), change.tombstone() ? Ref.to(change) : null)
                .filter(Objects::nonNull)
                .map(ref -> Garbage.of(row.key(), ref))
                .toList();
        if (change.modRevision() > state.finishedRevision()) {
          // Those of the target revision stay, but leave the quota. A full store takes no writes,
          // so it could never be compacted past the deletion that should free it.
          removedBytes += obsolete.stream().mapToLong(Garbage::bytes).sum();
          // Count the versions removed: the one that this change replaced, and the change itself if
          // it is a tombstone. A later put does not count that tombstone again.
          versions += (row.prevKv() == null ? 0 : 1) + (change.tombstone() ? 1 : 0);
          Ref previous = row.previous();
          if (previous != null && row.supersedes()) {
            superseded.computeIfAbsent(row.key(), first -> new ArrayList<>(1)).add(previous.main());
            garbage.add(Garbage.of(row.key(), previous));
            removedBytes += RevisionRow.accountedBytes(row.key(), previous.valueBytes());
            long bytes = row.key().size() + VersionedValue.HEADER_BYTES;
            removedByRevision.merge(previous.main(), bytes, Long::sum);
            freedBytes += bytes;
          }
        }
        if (change.modRevision() < state.targetRevision()) {
          garbage.addAll(obsolete);
        }
      }
    }
    CompactionState next = nextState(state, resumeKey, removedBytes);
    if (!garbage.isEmpty()) {
      EventGarbageCollector.list(batch, garbage);
    }
    superseded.forEach((key, revisions) -> deleteVersions(batch, key, revisions));
    removedVersions.addAndGet(versions);
    if (!next.isInProgress()) {
      deleteKeyCountDeltas(batch, state);
      deleteRevisionRows(batch, state);
    }
    batch.put(ColumnFamily.META, CompactionState.key(), next.encode());
    listener.beforeBatch(!next.isInProgress());
    backend.longKeys().write(batch, -weight(superseded));
    listener.afterBatch(!next.isInProgress());
    onBatchWritten.accept(removedByRevision, batch.sizeBytes());
    return next;
  }

  /** Returns the bytes deleted from {@code history} since the last call. */
  long getAndResetFreedBytes() {
    long freed = freedBytes;
    freedBytes = 0;
    return freed;
  }

  /** Returns the number of key versions and tombstones removed since the last call. Thread-safe. */
  long getAndResetRemovedVersions() {
    return removedVersions.getAndSet(0);
  }

  private static long weight(Map<ByteString, List<Long>> versions) {
    return versions.entrySet().stream()
        .mapToLong(key -> LongKeyCounter.weight(key.getKey()) * key.getValue().size())
        .sum();
  }

  private static CompactionState nextState(
      CompactionState state, byte @Nullable [] resumeKey, long removedBytes) {
    long target = state.targetRevision();
    return new CompactionState(
        resumeKey == null ? target : state.finishedRevision(),
        target,
        resumeKey == null ? target : KeyCodec.mainRevision(resumeKey),
        resumeKey == null ? 0 : KeyCodec.subRevision(resumeKey),
        state.removedBytes() + removedBytes);
  }

  /**
   * Deletes the deltas up to the target, because a count needs only those after its revision. The
   * range starts where the previous one ended: RocksDB needs quadratic memory for range tombstones
   * that overlap.
   */
  private static void deleteKeyCountDeltas(RowBatch batch, CompactionState state) {
    batch.deleteRange(
        ColumnFamily.COUNT,
        CountKeyCodec.deltasAfter(state.finishedRevision()),
        CountKeyCodec.deltasAfter(state.targetRevision()));
  }

  /**
   * Deletes the rows of the REVISION table that end below the target. The range starts where the
   * previous one ended, because overlapping range tombstones would slow down the reads of all
   * system tables.
   */
  private static void deleteRevisionRows(RowBatch batch, CompactionState state) {
    batch.deleteRange(
        ColumnFamily.SYSTEM,
        revisionRowKey(Math.max(0, state.finishedRevision())),
        revisionRowKey(state.targetRevision()));
  }

  private static byte[] revisionRowKey(long revision) {
    return ByteBuffer.allocate(1 + Long.BYTES)
        .put(SystemTable.REVISION.code())
        .putLong(revision)
        .array();
  }

  private static void deleteVersions(RowBatch batch, ByteString key, List<Long> revisions) {
    // RocksDB keeps the range tombstones of every open file in memory.
    if (revisions.size() < RANGE_DELETE_THRESHOLD || key.size() > MvccLimits.MAX_SHORT_KEY_BYTES) {
      revisions.forEach(
          main -> batch.singleDelete(ColumnFamily.HISTORY, KeyCodec.historyKey(key, main)));
      return;
    }
    // Versions sort newest first, so the range starts at the newest and ends just after the oldest.
    long oldest = revisions.get(0);
    long newest = revisions.get(revisions.size() - 1);
    batch.deleteRange(
        ColumnFamily.HISTORY,
        KeyCodec.historyKey(key, newest),
        KeyCodec.historyKey(key, oldest - 1));
  }
}
