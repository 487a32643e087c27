package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.KeyCodec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reads in a transaction that replaces more values than it can cache. */
@Tag("slow")
class LargeWriteTxnTest {
  private static final int KEYS = 40;
  private static final int VALUE_BYTES = 1 << 20;

  @TempDir Path directory;
  private MvccStore store;
  private List<KeyValue> before;

  @BeforeEach
  void fill() {
    store = MvccStore.open(directory, MvccLimits.defaults());
    for (int i = 0; i < KEYS; i++) {
      byte[] value = new byte[VALUE_BYTES];
      new Random(i).nextBytes(value);
      try (WriteTxn batch = store.begin(1, i + 1)) {
        batch.put(key(i), ByteString.copyFrom(value), i % 2);
        batch.finishCommand();
        batch.commit();
      }
    }
    before = kvsAt(0);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static ByteString key(int number) {
    return utf8("k%02d".formatted(number));
  }

  private List<KeyValue> kvsAt(long revision) {
    List<KeyValue> kvs = new ArrayList<>();
    try (ReadView view = store.view()) {
      view.forEach(KeyRange.ALL, revision, true, kvs::add);
    }
    return kvs;
  }

  @Test
  void deletionsAndPutsOfOneEntry() {
    long last = store.revision();
    List<RevisionBatch> committed;
    try (WriteTxn batch = store.begin(1, KEYS + 1)) {
      assertEquals(before.get(0), StoreTestUtils.putWithPrevKv(batch, key(0), utf8("new"), 0));
      batch.finishCommand();
      List<ByteString> deleted = new ArrayList<>();
      assertEquals(
          KEYS, batch.deleteRange(KeyRange.ALL, key -> true, kv -> deleted.add(kv.getKey())));
      assertEquals(before.stream().map(KeyValue::getKey).toList(), deleted);
      assertNull(batch.get(key(KEYS - 1), true));
      batch.finishCommand();
      assertNull(batch.put(key(1), utf8("again"), 0));
      batch.finishCommand();
      committed = batch.commit();
    }
    assertEquals(
        List.of(1, 0, 1), committed.stream().map(batch -> batch.changes().size()).toList());
    KeyRange deleted = new KeyRange(key(0), key(KEYS - 1).concat(utf8("\0")));
    assertEquals(RevisionBatch.notLoaded(last + 2, deleted), committed.get(1));
    assertEquals(before, kvsAt(last));
    List<KeyValue> between = kvsAt(last + 1);
    assertEquals(before.subList(1, KEYS), between.subList(1, KEYS));
    assertEquals("new", between.get(0).getValue().toStringUtf8());
    assertEquals(List.of(), kvsAt(last + 2));
    assertEquals(List.of(key(1)), kvsAt(0).stream().map(KeyValue::getKey).toList());
    try (ReadView view = store.view()) {
      List<RevisionBatch> replayed = ModelRunner.replay(view, last + 1, true);
      assertEquals(committed.get(0).changes(), replayed.get(0).changes());
      assertEquals(KEYS, replayed.get(1).changes().size());
      assertEquals(before.get(KEYS - 1), replayed.get(1).changes().get(KEYS - 1).previous());
      assertEquals(committed.get(2).changes(), replayed.get(2).changes());
    }
    assertEquals(StoreInspector.accountedBytes(store), store.logicalBytes() - 16 * 1024);
  }

  /**
   * The sizes surround the limits of the direct buffer and of the batch, which each entry reuses or
   * replaces.
   */
  @Test
  void valuesOfEverySizeAreReadBack(@TempDir Path other) {
    // The row of a change has a header of 45 bytes and the key before its value.
    int largest = RowBatch.MAX_DIRECT_ROW_BYTES - KeyCodec.EVENT_KEY_BYTES - 45 - 1;
    List<ByteString> written = new ArrayList<>();
    try (MvccStore fresh = MvccStore.open(other, MvccLimits.defaults())) {
      fresh.setPrevKvWatched(() -> false);
      for (int size : new int[] {16_000, 17_000, 500_000, largest, 17_000, largest + 1, 17_000}) {
        try (WriteTxn txn = fresh.begin(1, written.size() + 1)) {
          for (int bytes : new int[] {size, 10, 3_000, size}) {
            byte[] random = new byte[1 + bytes];
            new Random(written.size()).nextBytes(random);
            ByteString value = ByteString.copyFrom(random).substring(1);
            written.add(value);
            txn.put(StoreInspector.utf8("k"), value, 0);
            txn.finishCommand();
          }
          txn.commit();
        }
      }
      try (ReadView view = fresh.view()) {
        for (int i = 0; i < written.size(); i++) {
          assertEquals(
              written.get(i), requireNonNull(view.get(StoreInspector.utf8("k"), i + 2)).getValue());
        }
      }
    }
  }

  /** A put returns the previous key-value whether or not its value is still cached. */
  @Test
  void overwritesReturnPrevKvBeyondTheCacheLimit() {
    long last = store.revision();
    try (WriteTxn batch = store.begin(1, KEYS + 1)) {
      for (int i = 0; i < KEYS; i++) {
        assertEquals(before.get(i), batch.get(key(i), true));
        assertEquals(before.get(i), StoreTestUtils.putWithPrevKv(batch, key(i), utf8("v" + i), 0));
        batch.finishCommand();
      }
      batch.commit();
    }
    assertEquals(before, kvsAt(last));
    assertEquals("v39", kvsAt(0).get(39).getValue().toStringUtf8());
  }
}
