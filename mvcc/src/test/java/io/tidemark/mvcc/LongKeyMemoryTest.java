package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LongKeyMemoryTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k".repeat(65_000));

  @Test
  void longKeyCountsAfterARestartAndUntilItIsDefragmented(@TempDir Path directory) {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      apply(store, txn -> txn.put(KEY, ByteString.EMPTY, 0));
    }
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      // Both ends of the files of latest and keys, and one end of the file of count. Each of the
      // three indexes has the key too, and counts half.
      assertEquals(6, store.longKeyBytes() / KEY.size());
      apply(store, txn -> txn.delete(KEY));
      apply(
          store,
          txn -> txn.put(KEY.substring(0, MvccLimits.MAX_SHORT_KEY_BYTES), ByteString.EMPTY, 0));
      apply(store, txn -> txn.compact(store.revision()));
      store.defragment().join();
      assertEquals(0, store.longKeyBytes());
    }
  }

  private static void apply(MvccStore store, Consumer<WriteTxn> command) {
    try (WriteTxn txn = store.begin(1, store.applied().index() + 1)) {
      command.accept(txn);
      txn.finishCommand();
      txn.commit();
    }
  }
}
