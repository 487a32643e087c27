package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;

/** Test helpers for single-command entries and simple reads. */
public final class StoreTestUtils {
  private StoreTestUtils() {}

  public static void put(MvccStore store, long index, String key, String value) {
    try (WriteTxn txn = store.begin(1, index)) {
      txn.put(utf8(key), utf8(value), 0);
      txn.finishCommand();
      txn.commit();
    }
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
