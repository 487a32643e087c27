package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreTestUtils.put;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an idle store reports the failure of one of RocksDB's own threads. */
@Timeout(60)
final class BackgroundFailureTest {
  @Test
  void failedCompactionIsReportedWithoutAnotherWrite(@TempDir Path directory) throws Exception {
    try (MvccStore store = open(directory)) {
      for (int index = 1; index <= 8; index++) {
        put(store, index, "key", "value");
        store.flush();
      }
    }
    try (MvccStore store = open(directory)) { // with an empty block cache
      CompletableFuture<Throwable> failure = new CompletableFuture<>();
      store.onFailure(failure::complete);
      damageFiles(directory);

      store.enableAutoCompaction();

      assertInstanceOf(StorageException.class, failure.get());
      assertThrows(StorageException.class, () -> store.advance(1, 9));
    }
  }

  private static MvccStore open(Path directory) {
    return MvccStore.openWithoutAutoCompaction(
        directory, MvccLimits.defaults(), "m", CompactionListener.NONE);
  }

  private static void damageFiles(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.sst")) {
      for (Path file : files) {
        Files.write(file, new byte[16], StandardOpenOption.WRITE);
      }
    }
  }
}
