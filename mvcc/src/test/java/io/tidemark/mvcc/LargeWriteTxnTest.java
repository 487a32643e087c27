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
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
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
        KeyValue kv =
            KeyValue.newBuilder()
                .setKey(key(i))
                .setValue(ByteString.copyFrom(value))
                .setCreateRevision(i + 2)
                .setVersion(1)
                .setLease(i % 2)
                .build();
        // A part of a restored revision keeps even large values in their rows.
        batch.load(List.of(new StoredRecord(i + 2, 0, false, kv)), /* withinRevision= */ true);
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
      view.forEach(KeyRange.ALL, revision, kvs::add);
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
      assertNull(batch.get(key(KEYS - 1)));
      batch.finishCommand();
      assertNull(batch.put(key(1), utf8("again"), 0));
      batch.finishCommand();
      List<KeyValue> between = new ArrayList<>();
      batch.forEach(KeyRange.ALL, last + 1, between::add);
      assertEquals(before.subList(1, KEYS), between.subList(1, KEYS));
      assertEquals("new", between.get(0).getValue().toStringUtf8());
      List<KeyValue> single = new ArrayList<>();
      batch.forEach(KeyRange.single(key(KEYS - 1)), last + 1, single::add);
      assertEquals(before.subList(KEYS - 1, KEYS), single);
      committed = batch.commit();
    }
    assertEquals(
        List.of(1, 0, 1), committed.stream().map(batch -> batch.changes().size()).toList());
    KeyRange deleted = new KeyRange(key(0), key(KEYS - 1).concat(utf8("\0")));
    assertEquals(RevisionBatch.notLoaded(last + 2, deleted), committed.get(1));
    assertEquals(before, kvsAt(last));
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

  /** The store is put into the state of a crash between the history rows and their entry. */
  @Test
  void historyRowsThatAreWrittenAheadHaveNoEffectUntilTheirEntry(@TempDir Path other) {
    long last = store.revision();
    int hash = hash(store);
    List<KeyValue> earlier = kvsAt(last - 1);
    store.checkpoint(other.resolve("copy"));
    try (MvccStore crashed = MvccStore.open(other.resolve("copy"), MvccLimits.defaults())) {
      long writes = RocksDbProbes.writeCount(store.backend());
      overwriteAll(store);
      assertEquals(KEYS + 1, RocksDbProbes.writeCount(store.backend()) - writes);
      StoreInspector.forEachRow(
          store,
          ColumnFamily.HISTORY,
          (key, row) -> {
            try (RowBatch batch = crashed.backend().newBatch()) {
              batch.put(ColumnFamily.HISTORY, key, row);
              crashed.backend().write(batch);
            }
          });
      assertEquals(hash, hash(crashed));
      try (ReadView view = crashed.view()) {
        List<KeyValue> kvs = new ArrayList<>();
        view.forEach(KeyRange.ALL, last - 1, kvs::add);
        assertEquals(earlier, kvs);
      }

      writes = RocksDbProbes.writeCount(crashed.backend());
      overwriteAll(crashed);
      assertEquals(1, RocksDbProbes.writeCount(crashed.backend()) - writes);
      assertEquals(hash(store), hash(crashed));
      assertEquals(store.logicalBytes(), crashed.logicalBytes());
    }
    assertEquals(before, kvsAt(last));
    assertEquals(StoreInspector.accountedBytes(store), store.logicalBytes() - 16 * 1024);
  }

  private static void overwriteAll(MvccStore target) {
    try (WriteTxn txn = target.begin(1, KEYS + 1)) {
      for (int i = 0; i < KEYS; i++) {
        txn.put(key(i), utf8("new"), 0);
      }
      txn.finishCommand();
      txn.commit();
    }
  }

  private static int hash(MvccStore target) {
    try (ReadView view = target.view()) {
      return view.hash(0).hash();
    }
  }

  /**
   * The sizes surround the limits of the direct buffer and of the batch, which each entry reuses or
   * replaces.
   */
  @Test
  void separatedValuesOfEverySizeAreReadBack(@TempDir Path other) {
    int largest = RowBatch.MAX_DIRECT_ROW_BYTES - KeyCodec.EVENT_KEY_BYTES;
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
      batch.prefetch(before.stream().map(KeyValue::getKey).toList());
      for (int i = 0; i < KEYS; i++) {
        assertEquals(before.get(i), batch.get(key(i)));
        assertEquals(before.get(i), StoreTestUtils.putWithPrevKv(batch, key(i), utf8("v" + i), 0));
        batch.finishCommand();
      }
      batch.commit();
    }
    assertEquals(before, kvsAt(last));
    assertEquals("v39", kvsAt(0).get(39).getValue().toStringUtf8());
  }
}
