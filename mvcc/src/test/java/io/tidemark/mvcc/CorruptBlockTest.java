package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an unreadable key is not treated as absent, which would make members diverge. */
final class CorruptBlockTest {
  private static final String VALUE = "0kF9sLq3ZxT7";

  @TempDir Path directory;

  @Test
  void corruptBlockFailsTheReadInsteadOfReportingAMissingKey() throws IOException {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults());
        WriteTxn txn = store.begin(1, 1)) {
      txn.put(utf8("a"), utf8(VALUE), 0);
      txn.put(utf8("b"), utf8(VALUE), 0);
      txn.finishCommand();
      txn.commit();
    }
    assertEquals(2, corruptSstFiles());
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults());
        WriteTxn txn = store.begin(1, 2)) {
      assertThrows(StorageException.class, () -> txn.get(utf8("a"), false));
    }
  }

  /**
   * Corrupts every SST file that contains the value, in {@code keys} and {@code events}, and
   * returns their number.
   */
  private int corruptSstFiles() throws IOException {
    int files = 0;
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file : all.filter(each -> each.toString().endsWith(".sst")).toList()) {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (text.contains(VALUE)) {
          Files.writeString(
              file,
              text.replace(VALUE, VALUE.toLowerCase(Locale.ROOT)),
              StandardCharsets.ISO_8859_1);
          files++;
        }
      }
    }
    return files;
  }
}
