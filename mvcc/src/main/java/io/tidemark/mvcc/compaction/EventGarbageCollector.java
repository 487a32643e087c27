package io.tidemark.mvcc.compaction;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.RevisionRow.Ref;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.rocksdb.CompactRangeOptions;

/**
 * Deletes the rows of {@code events} that have been compacted.
 *
 * <p>New rows are appended in key order, so RocksDB moves their SST files down the levels without
 * rewriting them. A tombstone would make a file overlap the older ones and end that. Physical
 * compaction therefore only lists the garbage, in metadata rows, and {@link #delete} deletes it in
 * bulk. Methods block on disk I/O. Not thread-safe.
 */
final class EventGarbageCollector {
  private static final byte[] ROW_PREFIX = "garbage/".getBytes(StandardCharsets.US_ASCII);
  private static final int KEY_BYTES = KeyCodec.EVENT_KEY_BYTES;
  private static final int ENTRY_BYTES = KEY_BYTES + Integer.BYTES;

  private final RocksDbBackend backend;
  private final RemovalListener pins;
  private final LongConsumer onBatchWritten;

  /** The list's rows whose values are not deleted, with the pins for which each is recorded. */
  private final Map<ByteBuffer, Long> undeletedRows = new LinkedHashMap<>();

  private long undeletedBytes;

  /** The keys of the list's rows whose values are deleted, but still in the files. */
  private final Set<ByteBuffer> pendingRows = new LinkedHashSet<>();

  private long deletedSequence;
  private long oldestRevision;
  private long newestRevision;

  /** A compacted change, and its logical size. */
  record Garbage(long main, int sub, int bytes) {
    static Garbage of(ByteString key, Ref row) {
      return new Garbage(row.main(), row.sub(), RevisionRow.accountedBytes(key, row.valueBytes()));
    }
  }

  EventGarbageCollector(RocksDbBackend backend, RemovalListener pins, LongConsumer onBatchWritten) {
    this.pins = pins;
    this.backend = backend;
    this.onBatchWritten = onBatchWritten;
  }

  /**
   * Adds a row that lists garbage to a batch of physical compaction.
   *
   * @param values none of which is listed yet; not empty
   */
  static void list(RowBatch batch, List<Garbage> values) {
    ByteBuffer row = ByteBuffer.allocate(Long.BYTES + values.size() * ENTRY_BYTES);
    row.putLong(values.stream().mapToLong(Garbage::bytes).sum());
    values.forEach(value -> row.putLong(value.main).putInt(value.sub).putInt(value.bytes));
    byte[] key = Arrays.copyOf(ROW_PREFIX, ROW_PREFIX.length + KEY_BYTES);
    row.get(Long.BYTES, key, ROW_PREFIX.length, KEY_BYTES);
    batch.put(ColumnFamily.META, key, row.array());
  }

  /** Reads the new rows of the list, and returns the size of the values that are not deleted. */
  long readList() {
    try (RowIterator rows = openList(backend)) {
      for (; rows.isValid(); rows.next()) {
        ByteBuffer key = ByteBuffer.wrap(rows.key());
        if (!pendingRows.contains(key) && !undeletedRows.containsKey(key)) {
          byte[] row = rows.value();
          undeletedBytes += BigEndian.getLong(row, 0);
          undeletedRows.put(key, pins.onRemoved(bytesByRevision(row), 0));
        }
      }
    }
    return undeletedBytes;
  }

  /**
   * Returns the number of the list's rows whose values are not deleted, as of {@link #readList}.
   */
  int undeletedRows() {
    return undeletedRows.size();
  }

  /**
   * Deletes the values that have been read from the list. Views that are already open can still
   * read them, and those that were opened after they were listed keep them on disk, too.
   */
  void delete() {
    undeletedRows.forEach((key, recorded) -> pins.onRemoved(bytesByRevision(read(key)), recorded));
    pendingRows.addAll(undeletedRows.keySet());
    undeletedRows.clear();
    undeletedBytes = 0;
    writeTombstones();
    deletedSequence = backend.latestSequence();
  }

  private byte[] read(ByteBuffer listKey) {
    return Objects.requireNonNull(backend.get(ColumnFamily.META, listKey.array()));
  }

  private static NavigableMap<Long, Long> bytesByRevision(byte[] row) {
    NavigableMap<Long, Long> bytes = new TreeMap<>();
    decode(row).forEach(value -> bytes.merge(value.main, (long) value.bytes, Long::sum));
    return bytes;
  }

  private static List<Garbage> decode(byte[] row) {
    List<Garbage> values = new ArrayList<>();
    for (ByteBuffer in = ByteBuffer.wrap(row).position(Long.BYTES); in.hasRemaining(); ) {
      values.add(new Garbage(in.getLong(), in.getInt(), in.getInt()));
    }
    return values;
  }

  private void writeTombstones() {
    oldestRevision = Long.MAX_VALUE;
    newestRevision = 0;
    try (RowBatch tombstones = backend.newBatch()) {
      for (ByteBuffer key : pendingRows) {
        tombstones.clear();
        for (Garbage value : decode(read(key))) {
          oldestRevision = Math.min(oldestRevision, value.main);
          newestRevision = Math.max(newestRevision, value.main);
          tombstones.delete(ColumnFamily.EVENTS, KeyCodec.eventKey(value.main, value.sub));
        }
        backend.write(tombstones);
        onBatchWritten.accept(tombstones.sizeBytes());
      }
    }
  }

  /** Returns whether deleted values wait for {@link #reclaim}. */
  boolean isPending() {
    return !pendingRows.isEmpty();
  }

  /**
   * Rewrites the SST files of the deleted values, unless a view can still read those, for which
   * RocksDB would copy them. They stay listed if the rewrite is cancelled, so that it is repeated.
   *
   * @param despiteViews whether to rewrite even then, which frees the values that no view can read.
   *     The others remain pending.
   * @return whether the files were rewritten
   */
  boolean reclaim(boolean despiteViews, CompactRangeOptions options) {
    boolean held = backend.hasSnapshotBefore(deletedSequence);
    if (!isPending() || (held && !despiteViews)) {
      return false;
    }

    // RocksDB may have merged the first tombstones into the last level, and kept the values for a
    // view. A manual compaction rewrites that level only where newer rows overlap it.
    writeTombstones();
    backend.flush();
    byte[] from = KeyCodec.eventKey(oldestRevision, 0);
    byte[] to = KeyCodec.eventKey(newestRevision + 1, 0);
    boolean rewritten = backend.compactRange(ColumnFamily.EVENTS, from, to, options);
    if (rewritten && !held) {
      try (RowBatch unlisting = backend.newBatch()) {
        pendingRows.forEach(key -> unlisting.delete(ColumnFamily.META, key.array()));
        backend.write(unlisting);
      }
      pendingRows.clear();
    }
    return rewritten;
  }

  private static RowIterator openList(RocksDbBackend backend) {
    return backend.newIterator(
        ColumnFamily.META, null, ROW_PREFIX, KeyCodec.prefixEnd(ROW_PREFIX), false);
  }
}
