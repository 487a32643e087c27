package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.testing.EmptyRaftStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which log segments are retained at startup. Each segment is 100 bytes. */
class LogRecoveryTest {
  private static final List<String> SEGMENTS =
      List.of("log_0-9", "log_10-19", "log_20-29", "log_inprogress_30");

  @TempDir Path directory;

  @ParameterizedTest(name = "applied index {0}, {1} bytes retained: {2} segments remain")
  @CsvSource({
    "25, 150, 2", // a partially applied segment is always retained
    "25, 1, 2",
    "19, 1, 2",
    "18, 1, 3",
    "5, 1, 4",
    "35, 1, 1", // the open segment is always retained
    "35, 100, 1",
    "35, 101, 2",
    "35, 300, 3",
    "35, 1000, 4"
  })
  void deletesAppliedSegmentsBeyondRetention(long applied, long retainedBytes, int remaining)
      throws IOException {
    try (RaftStorage storage = storage()) {
      LogRecovery.deleteAppliedSegments(storage, applied, retainedBytes);
      assertEquals(
          SEGMENTS.subList(SEGMENTS.size() - remaining, SEGMENTS.size()), segments(storage));
    }
  }

  @Test
  void retainsNoMoreThan64SmallSegments() throws IOException {
    try (RaftStorage storage = EmptyRaftStorage.createIn(directory)) {
      for (int index = 0; index < 100; index++) {
        Files.write(current(storage).resolve("log_" + index + "-" + index), new byte[100]);
      }
      LogRecovery.deleteAppliedSegments(storage, 99, 32 << 20);
      assertEquals(64, segments(storage).size());
    }
  }

  @Test
  void listsClosedSegmentEndsInOrder() throws IOException {
    try (RaftStorage storage = storage()) {
      assertEquals(List.of(), LogRecovery.closedSegmentEndsUpTo(storage, 8));
      assertEquals(List.of(9L), LogRecovery.closedSegmentEndsUpTo(storage, 18));
      assertEquals(List.of(9L, 19L), LogRecovery.closedSegmentEndsUpTo(storage, 19));
      assertEquals(List.of(9L, 19L, 29L), LogRecovery.closedSegmentEndsUpTo(storage, 35));
    }
  }

  @Test
  void listingKeepsEmptyOpenSegment() throws IOException {
    try (RaftStorage storage = storage()) {
      Path current = storage.getStorageDir().getCurrentDir().toPath();
      Path emptySegment = Files.createFile(current.resolve("log_inprogress_99"));
      assertEquals(List.of(9L, 19L, 29L), LogRecovery.closedSegmentEndsUpTo(storage, 100));
      assertTrue(Files.exists(emptySegment));
    }
  }

  @Test
  void toleratesEmptyLog() throws IOException {
    try (RaftStorage storage = storage()) {
      for (String segment : SEGMENTS) {
        Files.delete(current(storage).resolve(segment));
      }
      LogRecovery.deleteAppliedSegments(storage, 35, 1);
      assertEquals(List.of(), segments(storage));
    }
  }

  private RaftStorage storage() throws IOException {
    RaftStorage created = EmptyRaftStorage.createIn(directory);
    for (String segment : SEGMENTS) {
      Files.write(current(created).resolve(segment), new byte[100]);
    }
    return created;
  }

  private static Path current(RaftStorage storage) {
    return storage.getStorageDir().getCurrentDir().toPath();
  }

  private static List<String> segments(RaftStorage storage) throws IOException {
    try (Stream<Path> files = Files.list(current(storage))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith("log_"))
          .sorted()
          .toList();
    }
  }
}
