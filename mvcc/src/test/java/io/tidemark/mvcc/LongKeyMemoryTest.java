package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class LongKeyMemoryTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k".repeat(65_000));

  /** As long as {@link #KEY} once it is escaped. */
  private static final ByteString ZEROS = ByteString.copyFrom(new byte[32_500]);

  /** Twelve copies of 65 kB, times their share of a file of 6.4 MiB. */
  private static final long VERSION_BYTES = 7555;

  @Test
  void longKeyCountsAfterARestartAndUntilItIsDefragmented(@TempDir Path directory) {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      apply(store, txn -> txn.put(KEY, ByteString.EMPTY, 0));
    }
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      // Both ends of the file of keys. Its index has the key too, and counts half.
      assertEquals(2.5, (double) store.longKeyBytes() / KEY.size(), 0.1);
      apply(store, txn -> txn.delete(KEY));
      apply(
          store,
          txn -> txn.put(KEY.substring(0, MvccLimits.MAX_SHORT_KEY_BYTES), ByteString.EMPTY, 0));
      apply(store, txn -> txn.compact(store.revision()));
      store.defragment().join();
      assertEquals(0, store.longKeyBytes());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void versionsBetweenShortKeysCountUntilTheyAreCompacted(
      boolean deferred, @TempDir Path directory) {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      putBetweenShortKeys(store);
      putBetweenShortKeys(store);
    }
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      assertEquals(20, store.longKeyBytes() / VERSION_BYTES);
      for (int round = 0; round < 3; round++) {
        putBetweenShortKeys(store);
        compact(store);
        assertEquals(10, countedVersions(store));
      }
      if (deferred) {
        store.setDeletionLimits(1, 1, () -> {});
      }
      apply(store, txn -> txn.deleteRange(KeyRange.ALL, deleted -> {}));
      assertEquals(10, countedVersions(store));
      compact(store);
    }
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      assertEquals(0, store.backend().longKeys().expectedBytes());
    }
  }

  private static void putBetweenShortKeys(MvccStore store) {
    apply(
        store,
        txn -> {
          for (int i = 0; i < 10; i++) {
            txn.put(ByteString.copyFromUtf8(i + "a"), ByteString.EMPTY, 0);
            txn.put(
                ByteString.copyFromUtf8(i + "b").concat(i % 2 == 0 ? KEY : ZEROS),
                ByteString.EMPTY,
                0);
            txn.put(ByteString.copyFromUtf8(i + "c"), ByteString.EMPTY, 0);
          }
        });
  }

  private static void compact(MvccStore store) {
    apply(store, txn -> txn.compact(store.revision()));
    store.physicalCompaction(store.revision()).join();
  }

  private static long countedVersions(MvccStore store) {
    return store.backend().longKeys().expectedBytes() / VERSION_BYTES;
  }

  private static void apply(MvccStore store, Consumer<WriteTxn> command) {
    try (WriteTxn txn = store.begin(1, store.applied().index() + 1)) {
      command.accept(txn);
      txn.finishCommand();
      txn.commit();
    }
  }
}
