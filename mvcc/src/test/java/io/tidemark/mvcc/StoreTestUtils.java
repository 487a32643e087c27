package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.model.MvccLimits;
import org.jspecify.annotations.Nullable;

/** Test helpers for single-command entries and simple reads. */
public final class StoreTestUtils {
  private StoreTestUtils() {}

  public static MvccLimits withFlushThresholds(MvccLimits limits, long bytes, int commands) {
    return new MvccLimits(
        limits.blockCacheBytes(),
        limits.memtableBytes(),
        limits.memtablesTotalBytes(),
        bytes,
        commands,
        limits.compactionBatchRows(),
        limits.compactionSleepInterval(),
        limits.reclaimThresholdBytes(),
        limits.backgroundBytesPerSecond(),
        limits.openFiles(),
        limits.heap());
  }

  public static MvccLimits withCompactionThresholds(
      MvccLimits limits, int rows, long reclaimAfterBytes) {
    return new MvccLimits(
        limits.blockCacheBytes(),
        limits.memtableBytes(),
        limits.memtablesTotalBytes(),
        limits.flushBytes(),
        limits.flushCommands(),
        rows,
        limits.compactionSleepInterval(),
        reclaimAfterBytes,
        limits.backgroundBytesPerSecond(),
        limits.openFiles(),
        limits.heap());
  }

  public static MvccLimits withBackgroundBytesPerSecond(MvccLimits limits, long bytes) {
    return new MvccLimits(
        limits.blockCacheBytes(),
        limits.memtableBytes(),
        limits.memtablesTotalBytes(),
        limits.flushBytes(),
        limits.flushCommands(),
        limits.compactionBatchRows(),
        limits.compactionSleepInterval(),
        limits.reclaimThresholdBytes(),
        bytes,
        limits.openFiles(),
        limits.heap());
  }

  /** Opens a cursor over all changes from a revision on. */
  public static HistoryCursor history(ReadView view, long from, boolean withPrevKv) {
    EventFilter all =
        new EventFilter() {
          @Override
          public boolean matches(ByteString key, boolean deletion) {
            return true;
          }

          @Override
          public boolean needsPrevKv(ByteString key, boolean deletion) {
            return withPrevKv;
          }
        };
    return view.history(from, all, Long.MAX_VALUE);
  }

  public static void put(MvccStore store, long index, String key, String value) {
    try (WriteTxn txn = store.begin(1, index)) {
      txn.put(utf8(key), utf8(value), 0);
      txn.finishCommand();
      txn.commit();
    }
  }

  /** Puts a key and returns the replaced key-value, like a put with {@code prev_kv}. */
  static @Nullable KeyValue putWithPrevKv(
      WriteTxn txn, ByteString key, ByteString value, long lease) {
    KeyValue previous = txn.get(key, true);
    txn.put(key, value, lease);
    return previous;
  }

  public static void compact(MvccStore store, long index, long revision) {
    try (WriteTxn txn = store.begin(1, index)) {
      txn.compact(revision);
      txn.finishCommand();
      txn.commit();
    }
  }

  public static String valueAt(ReadView view, ByteString key, long revision) {
    KeyValue kv = view.get(key, revision);
    assertNotNull(kv);
    return kv.getValue().toStringUtf8();
  }

  static KeyValue keyValue(
      String key, String value, long createRevision, long modRevision, long version, long lease) {
    return KeyValue.newBuilder()
        .setKey(utf8(key))
        .setValue(utf8(value))
        .setCreateRevision(createRevision)
        .setModRevision(modRevision)
        .setVersion(version)
        .setLease(lease)
        .build();
  }
}
