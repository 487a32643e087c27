package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.backup.storage.ObjectStore.Item;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The behavior that every {@link ObjectStore} must have. */
abstract class ObjectStoreContract {
  static final int MIB = 1 << 20;

  @SuppressWarnings("NullAway.Init")
  ObjectStore store;

  /** Opens an empty store. */
  abstract ObjectStore open(Path directory);

  @BeforeEach
  void openStore(@TempDir Path directory) {
    store = open(directory);
  }

  @AfterEach
  void closeStore() throws IOException {
    store.close();
  }

  @Test
  void objectsAreWrittenReplacedAndDeleted() throws IOException {
    put("a/b/c", random(100));
    store.put(
        "a/b/c",
        out -> {
          out.write(200);
          out.close();
          out.write(new byte[] {1, 2, 3}, 1, 2);
        });
    try (InputStream in = store.get("a/b/c")) {
      assertEquals(List.of(200, 2, 3, -1), List.of(in.read(), in.read(), in.read(), in.read()));
    }
    store.delete("a/b/c");
    store.delete("a/b/c");
    assertEquals(List.of(), store.list("a/", "", 10));
    assertThrows(NoSuchFileException.class, () -> store.get("a/b/c"));
  }

  @Test
  void sizesAroundThePartSizeAreReadBackUnchanged() throws IOException {
    Set<String> versions = new HashSet<>();
    for (int size : new int[] {0, 5 * MIB, 5 * MIB + 1, 10 * MIB, 11 * MIB, 25 * MIB}) {
      byte[] bytes = random(size);
      put("a/object", bytes);
      assertArrayEquals(bytes, read("a/object"));
      List<Item> items = store.list("a/", "", 10);
      String version = items.get(0).version();
      assertEquals(List.of(new Item("a/object", size, version)), items);
      assertTrue(versions.add(version), "other contents have another version");
    }
  }

  @Test
  void listingIsOrderedAndLimitedAndStartsAfterAName() throws IOException {
    for (String name : List.of("a/log/2", "a/snap/1", "a/log/1", "a/log/4", "ab/1", "b/1")) {
      put(name, random(1));
    }
    assertEquals(List.of("a/log/1", "a/log/2", "a/log/4", "a/snap/1"), names("a/", "", 10));
    assertEquals(List.of("a/log/1", "a/log/2"), names("a/", "", 2));
    assertEquals(List.of("a/log/4", "a/snap/1"), names("a/", "a/log/2", 2));
    assertEquals(List.of("a/log/4"), names("a/log/", "a/log/3", 10));
    assertEquals(List.of("a/log/1"), names("a/log/", "a/log/", 1));
    assertEquals(List.of("a/snap/1"), names("a/", "a/log/~", 1));
    assertEquals(List.of(), names("a/log/", "a/log/4", 10));
    assertEquals(List.of(), names("c/", "", 10));
  }

  /** Returns names in the folders of similar timelines, in the order of this store's listing. */
  List<String> namesWithSimilarPrefixes() {
    return List.of("a/t.2/1", "a/t.3/1", "a/t.4/1", "a/t/1", "a/t/2", "a/u");
  }

  @Test
  void pagesOfOneObjectCrossEmptiedAndSimilarPrefixes() throws IOException {
    List<String> all = namesWithSimilarPrefixes();
    for (String name : all) {
      put(name, random(1));
    }
    for (String name : List.of("a/b/1", "a/c/1", "a/d/1")) {
      put(name, random(1));
      store.delete(name);
    }
    String previous = "";
    for (String name : all) {
      assertEquals(List.of(name), names("a/", previous, 1));
      previous = name;
    }
  }

  @Test
  void aFailedPutChangesNothing() throws IOException {
    byte[] old = random(10);
    put("a/old", old);
    String version = store.list("a/", "", 10).get(0).version();
    IOException failure = new IOException("the source failed");
    for (String name : List.of("a/old", "a/new")) {
      for (int size : new int[] {100, 6 * MIB, 25 * MIB}) {
        assertSame(
            failure,
            assertThrows(
                IOException.class,
                () ->
                    store.put(
                        name,
                        out -> {
                          out.write(new byte[size]);
                          throw failure;
                        })));
      }
    }
    assertEquals(List.of(new Item("a/old", 10, version)), store.list("a/", "", 10));
    assertArrayEquals(old, read("a/old"));
  }

  final void put(String name, byte[] bytes) throws IOException {
    store.put(name, out -> out.write(bytes));
  }

  final byte[] read(String name) throws IOException {
    try (InputStream in = store.get(name)) {
      return in.readAllBytes();
    }
  }

  final List<String> names(String prefix, String startAfter, int limit) throws IOException {
    return store.list(prefix, startAfter, limit).stream().map(Item::name).toList();
  }

  static byte[] random(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}
