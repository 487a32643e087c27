package io.tidemark.mvcc.history;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static io.tidemark.mvcc.StoreTestUtils.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the KV hash that corruption checks compare between members. */
class KvHashTest {
  @TempDir Path directory;

  @Test
  void hashDependsOnKeyValueAndLease() {
    int one = hashOf("one", "k", "v", 0);
    assertEquals(one, hashOf("again", "k", "v", 0));
    assertNotEquals(one, hashOf("value", "k", "w", 0));
    assertNotEquals(one, hashOf("key", "kv", "", 0));
    assertNotEquals(one, hashOf("lease", "k", "v", 1));
    assertFalse(one == 0);
  }

  @Test
  void hashAtRevisionIgnoresLaterWrites() {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      put(store, 2, "b", "1");
      KvHash before = hash(store, 0);
      assertEquals(3, before.revision());
      assertEquals(-1, before.compactRevision());
      assertEquals(2, before.appliedIndex());
      put(store, 3, "a", "2");
      put(store, 4, "c", "2");
      assertEquals(before.hash(), hash(store, 3).hash());
      assertNotEquals(before.hash(), hash(store, 0).hash());
    }
  }

  @Test
  void incrementalHashIgnoresConcurrentWrites() {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      put(store, 2, "a", "2");
      put(store, 3, "b", "1");
      KvHash whole = hash(store, 3);
      KvHashCursor cursor;
      try (ReadView view = store.view()) {
        cursor = view.hashCursor(3);
      }
      try (cursor) {
        for (int entry = 4; !cursor.advance(1); entry++) {
          put(store, entry, "a", "later");
        }
        assertEquals(
            new KvHash(3, -1, 3, whole.hash()),
            cursor.result(),
            "the hash is that of the view, without later writes");
      }
      assertThrows(IllegalStateException.class, () -> cursor.advance(1));
      try (ReadView view = store.view();
          KvHashCursor unfinished = view.hashCursor(0)) {
        assertFalse(unfinished.advance(1));
        assertThrows(IllegalStateException.class, unfinished::result);
      }
    }
  }

  private int hashOf(String name, String key, String value, long lease) {
    try (MvccStore store = MvccStore.open(directory.resolve(name), MvccLimits.defaults())) {
      try (WriteTxn txn = store.begin(1, 1)) {
        txn.put(utf8(key), utf8(value), lease);
        txn.finishCommand();
        txn.commit();
      }
      return hash(store, 0).hash();
    }
  }

  private static KvHash hash(MvccStore store, long revision) {
    try (ReadView view = store.view()) {
      return view.hash(revision);
    }
  }

  private MvccStore open() {
    return MvccStore.open(directory.resolve("db"), MvccLimits.defaults());
  }
}
