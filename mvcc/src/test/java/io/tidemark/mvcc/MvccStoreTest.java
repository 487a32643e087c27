package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static io.tidemark.mvcc.StoreTestUtils.keyValue;
import static io.tidemark.mvcc.StoreTestUtils.put;
import static io.tidemark.mvcc.StoreTestUtils.valueAt;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests write transactions, history filters, system tables and the store's directory. */
class MvccStoreTest {
  @TempDir Path directory;

  @Test
  void emptyStore() {
    try (MvccStore store = open()) {
      assertEquals(1, store.revision());
      assertEquals(-1, store.compactRevision());
      assertEquals(LogPosition.INITIAL, store.applied());
      assertEquals(16 * 1024, store.logicalBytes());
      try (ReadView view = store.view()) {
        assertEquals(RangeResult.EMPTY, view.range(RangeQuery.of(KeyRange.ALL, 0)));
        assertEquals(0, view.count(KeyRange.ALL, 1));
        assertThrows(FutureRevisionException.class, () -> view.count(KeyRange.ALL, 2));
        assertEquals(List.of(), ModelRunner.replay(view, 1, true));
      }
    }
  }

  @Test
  void advanceMovesOnlyThePosition() {
    try (MvccStore store = open()) {
      store.advance(3, 7);
      assertEquals(new LogPosition(3, 7), store.applied());
      assertEquals(1, store.revision());
      store.closeWithoutFlush();
    }
    try (MvccStore store = open()) {
      assertEquals(LogPosition.INITIAL, store.applied());
      store.advance(3, 7);
      store.flush();
      store.closeWithoutFlush();
    }
    try (MvccStore store = open()) {
      assertEquals(new LogPosition(3, 7), store.applied());
    }
  }

  @Test
  void keyDeletedAndPutAgainInOneCommand() {
    ByteString key = utf8("k");
    try (MvccStore store = open()) {
      put(store, 1, "k", "one");
      List<RevisionBatch> live;
      try (WriteTxn batch = store.begin(1, 2)) {
        assertEquals(1, batch.deleteRange(KeyRange.single(key), kv -> {}));
        assertNull(batch.get(key, true));
        assertNull(batch.put(key, utf8("two"), 0));
        KeyValue replaced = StoreTestUtils.putWithPrevKv(batch, key, utf8("three"), 5);
        assertEquals(keyValue("k", "two", 3, 3, 1, 0), replaced);
        assertEquals(3, batch.finishCommand());
        live = batch.commit();
      }
      KeyValue old = keyValue("k", "one", 2, 2, 1, 0);
      KeyValue deletion = KeyValue.newBuilder().setKey(key).setModRevision(3).build();
      List<Change> expected =
          List.of(
              new Change(true, deletion, old),
              new Change(false, keyValue("k", "two", 3, 3, 1, 0), null),
              new Change(false, keyValue("k", "three", 3, 3, 2, 5), null));
      assertEquals(1, live.size());
      assertEquals(expected, live.get(0).changes());
      try (ReadView view = store.view()) {
        assertEquals(live, ModelRunner.replay(view, 3, true));
        assertEquals(keyValue("k", "three", 3, 3, 2, 5), view.get(key, 0));
        assertEquals(old, view.get(key, 2));
      }
    }
  }

  @Test
  void keyPutAndDeletedInOneCommand() {
    ByteString key = utf8("k");
    try (MvccStore store = open()) {
      List<RevisionBatch> live;
      try (WriteTxn batch = store.begin(1, 1)) {
        batch.put(key, utf8("short-lived"), 0);
        batch.deleteRange(KeyRange.from(key), kv -> {});
        batch.finishCommand();
        live = batch.commit();
      }
      KeyValue deletion = KeyValue.newBuilder().setKey(key).setModRevision(2).build();
      assertEquals(
          List.of(
              new Change(false, keyValue("k", "short-lived", 2, 2, 1, 0), null),
              new Change(true, deletion, null)),
          live.get(0).changes());
      try (ReadView view = store.view()) {
        assertEquals(live, ModelRunner.replay(view, 0, true));
        assertEquals(0, view.count(KeyRange.ALL, 0));
      }
      assertEquals(0, StoreInspector.rowCount(store, ColumnFamily.KEYS));
      assertEquals(0, StoreInspector.rowCount(store, ColumnFamily.HISTORY));
    }
  }

  @Test
  void historyContainsOnlyMatchingKeys() {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      put(store, 2, "b", "1");
      put(store, 3, "a", "2");
      put(store, 4, "b", "2");
      try (ReadView view = store.view();
          HistoryCursor cursor = view.history(2, filter(utf8("b")::equals, true), 20_000)) {
        assertTrue(cursor.next());
        assertEquals(2, cursor.batch().revision());
        assertEquals(List.of(), cursor.batch().changes());
        assertTrue(cursor.next());
        assertEquals(3, cursor.batch().revision());
        assertEquals(4, cursor.position());
        assertTrue(cursor.next());
        assertTrue(cursor.next());
        Change change =
            new Change(false, keyValue("b", "2", 3, 5, 2, 0), keyValue("b", "1", 3, 3, 1, 0));
        assertEquals(List.of(change), cursor.batch().changes());
        assertFalse(cursor.next());
        assertEquals(6, cursor.position());
        assertThrows(IllegalStateException.class, cursor::batch);
      }
    }
  }

  /**
   * The cursor normally reads only a prefix of each row to find its key; these keys exceed that
   * prefix.
   */
  @Test
  void historyDistinguishesLongKeys() {
    String same = "k".repeat(1_000);
    try (MvccStore store = open()) {
      put(store, 1, same + "a", "1");
      put(store, 2, same + "b", "2");
      put(store, 3, same, "3");
      put(store, 4, same + "b", "4".repeat(1_000));
      try (ReadView view = store.view()) {
        EventFilter second = filter(utf8(same + "b")::equals, false);
        assertEquals(List.of(0, 1, 0, 1), changes(view, second));
        try (HistoryCursor cursor = view.history(5, second, 20_000)) {
          assertTrue(cursor.next());
          KeyValue kv = keyValue(same + "b", "4".repeat(1_000), 3, 5, 2, 0);
          assertEquals(List.of(new Change(false, kv, null)), cursor.batch().changes());
        }
      }
    }
  }

  private static EventFilter filter(Predicate<ByteString> keys, boolean previous) {
    return new EventFilter() {
      @Override
      public boolean matches(ByteString key, boolean deletion) {
        return keys.test(key);
      }

      @Override
      public boolean needsPrevKv(ByteString key, boolean deletion) {
        return previous;
      }
    };
  }

  /**
   * Previous values count toward the limit before they are read. The adjacent revisions are still
   * loaded.
   */
  @Test
  void oversizedRevisionIsReturnedWithoutChanges() {
    try (MvccStore store = open()) {
      put(store, 1, "a", "x".repeat(6_000));
      put(store, 2, "b", "x".repeat(6_000));
      try (WriteTxn batch = store.begin(1, 3)) {
        batch.deleteRange(KeyRange.ALL, kv -> {});
        batch.finishCommand();
        batch.commit();
      }
      put(store, 4, "b", "2");
      try (ReadView view = store.view()) {
        assertEquals(List.of(1, 1, -1, 1), changes(view, filter(key -> true, true)));
        assertEquals(List.of(1, 1, 2, 1), changes(view, filter(key -> true, false)));
        assertEquals(List.of(0, 1, 1, 1), changes(view, filter(utf8("b")::equals, true)));
      }
    }
  }

  /** Returns the number of changes in each revision, or -1 for a revision that is not loaded. */
  private static List<Integer> changes(ReadView view, EventFilter filter) {
    List<Integer> changes = new ArrayList<>();
    try (HistoryCursor cursor = view.history(2, filter, 20_000)) {
      while (cursor.next()) {
        RevisionBatch batch = cursor.batch();
        changes.add(batch.isLoaded() ? batch.changes().size() : -1);
      }
    }
    return changes;
  }

  @Test
  void systemTablesCommitWithTheTxn() {
    ByteString key = utf8("id");
    try (MvccStore store = open()) {
      try (WriteTxn batch = store.begin(1, 1)) {
        batch.tablePut(SystemTable.LEASE, key, utf8("lease"));
        batch.tablePut(SystemTable.LEASE, utf8("a"), utf8("first"));
        batch.tablePut(SystemTable.MEMBER, key, utf8("member"));
        assertEquals(utf8("lease"), batch.tableGet(SystemTable.LEASE, key));
        batch.commit();
      }
      try (WriteTxn batch = store.begin(1, 2)) {
        batch.tableDelete(SystemTable.MEMBER, key);
        batch.tablePut(SystemTable.LEASE, utf8("z"), utf8("last"));
        assertNull(batch.tableGet(SystemTable.MEMBER, key));
        List<String> seen = new ArrayList<>();
        batch.tableScan(SystemTable.LEASE, (k, v) -> seen.add(v.toStringUtf8()));
        assertEquals(List.of("first", "lease", "last"), seen);
        // Not committed.
      }
      try (ReadView view = store.view()) {
        assertEquals(utf8("member"), view.tableGet(SystemTable.MEMBER, key));
        List<String> seen = new ArrayList<>();
        view.tableScan(SystemTable.LEASE, (k, v) -> seen.add(k.toStringUtf8()));
        assertEquals(List.of("a", "id"), seen);
        assertNull(view.tableGet(SystemTable.AUTH, key));
      }
      assertEquals(1, store.revision());
    }
  }

  @Test
  void rejectsApiMisuse() {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      assertThrows(IllegalArgumentException.class, () -> store.begin(1, 1));
      assertThrows(IllegalArgumentException.class, () -> store.advance(1, 1));
      WriteTxn batch = store.begin(1, 2);
      assertThrows(IllegalStateException.class, () -> store.begin(1, 3));
      batch.put(utf8("a"), utf8("2"), 0);
      assertThrows(IllegalStateException.class, batch::commit);
      assertThrows(IllegalArgumentException.class, () -> batch.compact(3));
      batch.close();
      assertThrows(IllegalStateException.class, batch::finishCommand);
      try (ReadView view = store.view()) {
        assertEquals("1", valueAt(view, utf8("a"), 0));
      }
    }
  }

  @Test
  void rejectsUnknownFormat() {
    try (MvccStore store = open()) {
      try (RowBatch batch = store.backend().newBatch()) {
        batch.put(ColumnFamily.META, utf8("format").toByteArray(), new byte[] {99});
        store.backend().write(batch);
      }
    }
    StorageException failure = assertThrows(StorageException.class, this::open);
    assertTrue(String.valueOf(failure.getMessage()).contains("format 63"), failure.getMessage());
  }

  @Test
  void copyOfALiveDirectoryIsAPrefix() throws IOException {
    Path copy = directory.resolve("copy");
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      put(store, 2, "a", "2");
      store.flush();
      put(store, 3, "a", "3");
      Files.createDirectory(copy);
      try (var files = Files.list(directory.resolve("db"))) {
        for (Path file : files.toList()) {
          if (!file.endsWith("LOCK")) {
            Files.copy(file, copy.resolve(file.getFileName().toString()));
          }
        }
      }
    }
    try (MvccStore store = MvccStore.open(copy, MvccLimits.defaults());
        ReadView view = store.view()) {
      assertEquals(new LogPosition(1, 2), store.applied());
      assertEquals(3, store.revision());
      assertEquals("2", valueAt(view, utf8("a"), 0));
    }
  }

  private MvccStore open() {
    return MvccStore.open(directory.resolve("db"), MvccLimits.defaults());
  }
}
