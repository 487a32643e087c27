package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.StoreState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/**
 * Golden-byte tests for the storage format in docs/internals/format.md. Changing these bytes
 * changes the format, which needs a new format version and an upgrade path.
 */
class StorageFormatTest {
  private static final String KEY_C_AT_3 = "63 0001 fffffffffffffffc";
  private static final String KEY_C_AT_3_ROW =
      "0000000000000004 0000000000000003 00000001 0000000000000003 0000000000000001"
          + " 0000000000000000 00000000";
  private static final String NO_PREVIOUS = " 0000000000000000 00000000 00000000 ";
  private static final String EVENT_3_0 =
      "02 0000000000000002 0000000000000002 0000000000000000 0000000000000002 00000000 00000003"
          + " 00000003 610062 74776f";
  private static final String EVENT_3_1 =
      "00 0000000000000003 0000000000000001 0000000000000000" + NO_PREVIOUS + "00000001 63";
  private static final String EVENT_4_0 =
      "03 0000000000000000 0000000000000000 0000000000000000 0000000000000003 00000001 00000000"
          + " 00000001 63";
  private static final String DELTAS_ROW =
      row(
          "03 0000000000000004 00000000",
          "0000000000000002 01 00000003 610062 0000000000000003 01 00000001 63"
              + " 0000000000000004 ff 00000001 63");

  @TempDir Path directory;

  @Test
  void encodesRowsOfEveryColumnFamily() {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      fill(store);
      assertRows(
          store,
          ColumnFamily.KEYS,
          row(
              "610062",
              "0000000000000003 00000000 0000000000000002 0000000000000002 0000000000000000"
                  + " 00000003 74776f"));
      assertRows(store, ColumnFamily.VALUES);
      assertRows(
          store,
          ColumnFamily.HISTORY,
          row(
              "6100ff62 0001 fffffffffffffffd",
              "0000000000000003 0000000000000002 00000000 0000000000000002 0000000000000001"
                  + " 0000000000001234 00000003"),
          row(KEY_C_AT_3, KEY_C_AT_3_ROW));
      assertRows(
          store,
          ColumnFamily.EVENTS,
          row(
              "0000000000000002 00000000",
              "00 0000000000000002 0000000000000001 0000000000001234"
                  + NO_PREVIOUS
                  + "00000003 610062 6f6e65"),
          row("0000000000000003 00000000", EVENT_3_0),
          row("0000000000000003 00000001", EVENT_3_1),
          row("0000000000000004 00000000", EVENT_4_0));
      assertRows(store, ColumnFamily.SYSTEM, row("02 6964", "78"));
      assertRows(
          store,
          ColumnFamily.COUNT,
          row("01", "0000000000000001"),
          row("02", "0000000000000001 00000001"),
          DELTAS_ROW);
      assertRows(
          store,
          ColumnFamily.META,
          row(ascii("format"), "0b"),
          row(
              ascii("state"),
              "0000000000000002 0000000000000008 0000000000000004 ffffffffffffffff"
                  + " 00000000000000d6"));
    }
  }

  @Test
  void encodesValuesOfEverySize() {
    String small = "61".repeat(512);
    String medium = "62".repeat(513);
    String longestMedium = "63".repeat(4095);
    String large = "64".repeat(4096);
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      try (WriteTxn txn = store.begin(1, 1)) {
        txn.put(utf8("a"), ByteString.fromHex(small), 0);
        txn.put(utf8("b"), ByteString.fromHex(medium), 0);
        txn.put(utf8("c"), ByteString.fromHex(longestMedium), 0);
        txn.put(utf8("d"), ByteString.fromHex(medium), 0);
        txn.finishCommand();
        txn.put(utf8("d"), ByteString.fromHex(large), 0);
        txn.finishCommand();
        txn.commit();
      }
      String created = " 0000000000000002 0000000000000001 0000000000000000 ";
      String updated = " 0000000000000002 0000000000000002 0000000000000000 ";
      assertRows(store, ColumnFamily.VALUES, row("62", medium), row("63", longestMedium));
      assertRows(
          store,
          ColumnFamily.KEYS,
          row("61", "0000000000000002 00000000" + created + "00000200" + small),
          row("62", "0000000000000002 00000001" + created + "00000201"),
          row("63", "0000000000000002 00000002" + created + "00000fff"),
          row("64", "0000000000000003 00000000" + updated + "00001000"));
      assertRows(
          store,
          ColumnFamily.HISTORY,
          row(
              "64 0001 fffffffffffffffd",
              "0000000000000003 0000000000000002 00000003" + created + "00000201"));
      String creation = "00" + created + NO_PREVIOUS + "00000001";
      assertRows(
          store,
          ColumnFamily.EVENTS,
          row("0000000000000002 00000000", creation + "61" + small),
          row("0000000000000002 00000001", creation + "62" + medium),
          row("0000000000000002 00000002", creation + "63" + longestMedium),
          row("0000000000000002 00000003", creation + "64" + medium),
          row(
              "0000000000000003 00000000",
              "02" + updated + "0000000000000002 00000003 00000201 00000001 64" + large));
    }
  }

  @Test
  void encodesAChangeThatReplacesAPutOfItsRevision() {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      try (WriteTxn txn = store.begin(1, 1)) {
        txn.put(utf8("a"), utf8("one"), 0);
        txn.put(utf8("a"), utf8("2"), 0);
        txn.finishCommand();
        txn.commit();
      }
      assertRows(
          store,
          ColumnFamily.EVENTS,
          row(
              "0000000000000002 00000000",
              "00 0000000000000002 0000000000000001 0000000000000000"
                  + NO_PREVIOUS
                  + "00000001 61 6f6e65"),
          row(
              "0000000000000002 00000001",
              "04 0000000000000002 0000000000000002 0000000000000000"
                  + NO_PREVIOUS
                  + "00000001 61 00000000 00000003 32"));
    }
  }

  @Test
  void encodesRowsAfterCompaction() throws Exception {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      fill(store);
      try (WriteTxn txn = store.begin(3, 9)) {
        txn.compact(3);
        txn.finishCommand();
        txn.commit();
      }
      store.physicalCompaction(3).get(60, TimeUnit.SECONDS);
      assertRows(
          store,
          ColumnFamily.COUNT,
          row("01", "0000000000000001"),
          row("02", "0000000000000001 00000001"),
          DELTAS_ROW);
      assertRows(store, ColumnFamily.HISTORY, row(KEY_C_AT_3, KEY_C_AT_3_ROW));
      assertRows(
          store,
          ColumnFamily.META,
          row(
              ascii("compaction"),
              "0000000000000003 0000000000000003 0000000000000003 00000000 0000000000000039"),
          row(ascii("format"), "0b"),
          row(
              ascii("garbage/") + "0000000000000002 00000000",
              "0000000000000039 0000000000000002 00000000 00000039"),
          row(
              ascii("state"),
              "0000000000000003 0000000000000009 0000000000000004 0000000000000003"
                  + " 00000000000000d6"));

      store.defragment().join();
      assertRows(
          store,
          ColumnFamily.EVENTS,
          row("0000000000000003 00000000", EVENT_3_0),
          row("0000000000000003 00000001", EVENT_3_1),
          row("0000000000000004 00000000", EVENT_4_0));
    }
  }

  /** One entry creates and deletes keys with a common prefix, and overwrites one. */
  @Test
  void encodesTheKeyCountDeltasOfAnEntryAsOneRow() {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      try (WriteTxn txn = store.begin(1, 1)) {
        txn.put(utf8("ac"), utf8(""), 0);
        txn.put(utf8("a"), utf8(""), 0);
        txn.finishCommand();
        txn.put(utf8("ab"), utf8(""), 0);
        txn.finishCommand();
        txn.deleteRange(KeyRange.single(utf8("ab")), kv -> {});
        txn.finishCommand();
        txn.put(utf8("ac"), utf8("again"), 0);
        txn.finishCommand();
        txn.commit();
      }
      assertRows(
          store,
          ColumnFamily.COUNT,
          row("01", "0000000000000002"),
          row("02", "0000000000000002 00000001"),
          row(
              "03 0000000000000004 00000000 61",
              "0000000000000002 01 00000002 6163 0000000000000002 01 00000001 61"
                  + " 0000000000000003 01 00000002 6162 0000000000000004 ff 00000002 6162"));
    }
  }

  /** The store has none of this format's column families, which a read-write open would add. */
  @ParameterizedTest
  @ValueSource(strings = {"00", "0a", "0c", "0b01", "none"})
  void rejectsOtherFormatsWithoutChangingAFile(String format) throws Exception {
    RocksDB.loadLibrary();
    try (Options options = new Options().setCreateIfMissing(true);
        RocksDB db = RocksDB.open(options, directory.toString());
        FlushOptions flush = new FlushOptions()) {
      db.put(StoreState.key(), StoreState.INITIAL.encode());
      if (!format.equals("none")) {
        db.put(utf8("format").toByteArray(), HexFormat.of().parseHex(format));
      }
      db.flush(flush);
    }
    Map<Path, ByteString> before = files();
    StorageException failure =
        assertThrows(
            StorageException.class, () -> MvccStore.open(directory, MvccLimits.defaults()));
    assertEquals(
        "the store in %s has format %s, and this build reads only format 0b; use the build that wrote it"
            .formatted(directory, format),
        failure.getMessage());
    assertEquals(before, files());
  }

  private Map<Path, ByteString> files() throws IOException {
    Map<Path, ByteString> contents = new HashMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        contents.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  private static void fill(MvccStore store) {
    try (WriteTxn txn = store.begin(2, 8)) {
      txn.put(utf8("a\0b"), utf8("one"), 0x1234);
      txn.finishCommand();
      txn.put(utf8("a\0b"), utf8("two"), 0);
      txn.put(utf8("c"), utf8(""), 0);
      txn.finishCommand();
      txn.deleteRange(KeyRange.single(utf8("c")), kv -> {});
      txn.tablePut(SystemTable.LEASE, utf8("id"), utf8("x"));
      txn.finishCommand();
      txn.commit();
    }
  }

  private static void assertRows(MvccStore store, ColumnFamily family, String... rows) {
    List<String> expected = Stream.of(rows).map(row -> row.replace(" ", "")).toList();
    assertEquals(expected, StoreInspector.hexRows(store, family), family.name());
  }

  private static String row(String key, String value) {
    return key + "=" + value;
  }

  private static String ascii(String text) {
    return HexFormat.of().formatHex(utf8(text).toByteArray());
  }
}
