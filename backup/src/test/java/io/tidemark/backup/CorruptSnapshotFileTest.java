package io.tidemark.backup;

import static io.tidemark.backup.BackupFixtures.put;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.MvccStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a truncated or corrupt file is rejected with an error message instead of a crash. */
@Tag("slow")
class CorruptSnapshotFileTest {
  @TempDir Path directory;
  private byte[] validFile = {};

  @BeforeEach
  void writeBackup() throws IOException {
    Path file = directory.resolve("good");
    try (MvccStore store = BackupFixtures.open(directory.resolve("store"))) {
      for (int i = 0; i < 300; i++) {
        put(store, "key" + i % 100, "value" + i);
      }
      put(store, "large", "v".repeat(66_000)); // fills a leaf, so that the file has a branch
      put(store, "last", "v");
      BackupFixtures.backup(store, file);
    }
    validFile = Files.readAllBytes(file);
  }

  @Test
  void detectsBitFlips() throws IOException {
    Random random = new Random(4);
    for (int i = 0; i < 300; i++) {
      byte[] altered = validFile.clone();
      altered[random.nextInt(altered.length)] ^= (byte) (1 << random.nextInt(8));
      assertRejected(altered, SnapshotFileReader.HashCheck.REQUIRED);
      assertRejected(altered, SnapshotFileReader.HashCheck.IF_PRESENT);
    }
  }

  @Test
  void rejectsTruncatedFiles() throws IOException {
    for (int length = 0; length < validFile.length; length += 97) {
      assertRejected(Arrays.copyOf(validFile, length), SnapshotFileReader.HashCheck.REQUIRED);
    }
    for (int length = 512 + 32; length < validFile.length; length += 512) {
      assertRejected(Arrays.copyOf(validFile, length), SnapshotFileReader.HashCheck.REQUIRED);
      assertRejected(Arrays.copyOf(validFile, length), SnapshotFileReader.HashCheck.IGNORED);
    }
  }

  @Test
  void missingChecksumIsRejectedOnlyWhenRequired() throws IOException {
    byte[] body = Arrays.copyOf(validFile, validFile.length - 32);
    Path file = Files.write(directory.resolve("body"), body);
    CorruptFileException error =
        assertThrows(
            CorruptFileException.class,
            () -> SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED));
    assertEquals("snapshot missing hash but --skip-hash-check=false", error.getMessage());
    try (SnapshotFileReader open =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.IF_PRESENT)) {
      assertEquals(303, open.status().revision());
    }
  }

  /**
   * Without the checksum, some corruption is undetectable, but the reader must never fail with any
   * other exception.
   */
  @Test
  void alteredPagesNeverCrashTheReader() throws IOException {
    Random random = new Random(5);
    for (int i = 0; i < 2_000; i++) {
      byte[] altered = validFile.clone();
      int page = random.nextInt(validFile.length / 4096) * 4096;
      int at = page + (random.nextBoolean() ? random.nextInt(80) : random.nextInt(4096));
      altered[at] = (byte) random.nextInt(256);
      Path file = Files.write(directory.resolve("altered"), altered);
      try (SnapshotFileReader open =
          SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.IGNORED)) {
        open.status();
      } catch (CorruptFileException expected) {
        assertEquals(false, String.valueOf(expected.getMessage()).isBlank());
      }
    }
  }

  @Test
  void rejectsNonSnapshotFiles() throws IOException {
    assertRejected(
        "no snapshot at all".repeat(400).getBytes(), SnapshotFileReader.HashCheck.IGNORED);
    assertRejected(new byte[8192], SnapshotFileReader.HashCheck.IGNORED);
  }

  @Test
  void oneValidMetaPageIsEnough() throws IOException {
    for (int meta = 0; meta < 2; meta++) {
      byte[] altered = validFile.clone();
      altered[meta * 4096 + 20] ^= 1;
      Path file = Files.write(directory.resolve("altered"), altered);
      try (SnapshotFileReader open =
          SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.IGNORED)) {
        assertEquals(303, open.status().revision());
      }
    }
    assertArrayEquals(validFile, Files.readAllBytes(directory.resolve("good")));
  }

  private void assertRejected(byte[] content, SnapshotFileReader.HashCheck hashCheck)
      throws IOException {
    Path file = Files.write(directory.resolve("rejected"), content);
    assertThrows(
        CorruptFileException.class,
        () -> {
          try (SnapshotFileReader open = SnapshotFileReader.open(file, hashCheck)) {
            open.status();
          }
        },
        "length " + content.length);
  }
}
