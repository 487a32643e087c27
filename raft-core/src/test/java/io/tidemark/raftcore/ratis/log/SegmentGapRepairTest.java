package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.testing.EmptyRaftStorage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Recovers a log of the entries 0 to 39 from every subset of the steps of a purge, a roll and a
 * truncation. Each bit of a test's parameter says whether one step has reached the disk.
 */
class SegmentGapRepairTest {
  private static final List<String> SEGMENTS =
      List.of("log_0-9", "log_10-19", "log_20-29", "log_inprogress_30");

  @TempDir Path directory;
  private RaftStorage storage;
  private Path current;

  @BeforeEach
  void createLog() throws IOException {
    storage = EmptyRaftStorage.createIn(directory);
    current = storage.getStorageDir().getCurrentDir().toPath();
    Files.write(
        current.resolve("raft-meta.conf"),
        LogEntryProto.newBuilder()
            .setConfigurationEntry(RaftConfigurationProto.getDefaultInstance())
            .build()
            .toByteArray());
    for (String segment : SEGMENTS) {
      write(segment, 10);
    }
  }

  @AfterEach
  void close() throws IOException {
    storage.close();
  }

  static IntStream threeSteps() {
    return IntStream.range(0, 8);
  }

  static IntStream fourSteps() {
    return IntStream.range(0, 16);
  }

  @ParameterizedTest
  @MethodSource("threeSteps")
  void completesPurge(int steps) throws IOException {
    deleteSegments(steps);

    recover(29, 39);

    int newestDeleted = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(steps);
    assertEquals(SEGMENTS.subList(newestDeleted + 1, SEGMENTS.size()), segments());
  }

  @ParameterizedTest
  @MethodSource("fourSteps")
  void recoversFromTruncationWithinSegment(int steps) throws IOException {
    deleteSegments(steps & 0b1100);
    if ((steps & 1) != 0) {
      write("log_10-19", 5);
    }
    if ((steps & 2) != 0) {
      Files.move(current.resolve("log_10-19"), current.resolve("log_10-14"));
    }

    recover(5, 14);

    assertContiguousUpTo(14);
  }

  @ParameterizedTest
  @MethodSource("threeSteps")
  void recoversFromTruncationOfWholeLog(int steps) throws IOException {
    deleteSegments(steps << 1 | 1);

    recover(9, 9);

    int survivors = Integer.numberOfTrailingZeros(steps | 8);
    assertEquals(SEGMENTS.subList(1, 1 + survivors), segments());
  }

  @Test
  void closesSegmentWhoseRenameWasLost() throws IOException {
    Files.move(current.resolve("log_20-29"), current.resolve("log_inprogress_20"));

    recover(5, 25);

    assertEquals(SEGMENTS, segments());
  }

  @Test
  void rejectsGapInFsyncedEntries() throws IOException {
    deleteSegments(0b0100);

    String message = assertThrows(CorruptDataException.class, () -> recover(5, 20)).toString();
    assertTrue(message.contains("log entries are missing between "), message);
    assertThrows(CorruptDataException.class, () -> recover(5, -1));

    assertEquals(List.of("log_0-9", "log_10-19", "log_inprogress_30"), segments());
  }

  @Test
  void keepsTheSegmentsBehindAGap() throws IOException {
    byte[] newest = Files.readAllBytes(current.resolve(SEGMENTS.get(SEGMENTS.size() - 1)));
    deleteSegments(1 << SEGMENTS.size() - 2);
    recover(0, 0);
    try (DirectoryStream<Path> files = Files.newDirectoryStream(current, "*.broken")) {
      assertArrayEquals(newest, Files.readAllBytes(files.iterator().next()));
    }
    assertEquals(SEGMENTS.subList(0, SEGMENTS.size() - 2), segments());
  }

  private void assertContiguousUpTo(long index) throws IOException {
    long last = -1;
    for (String segment : segments()) {
      Path file = current.resolve(segment);
      assertEquals(last + 1, LogRecovery.firstIndex(file), segment);
      last = SegmentScan.of(Files.readAllBytes(file), last + 1).lastIndex();
      assertTrue(segment.contains("inprogress") || segment.endsWith("-" + last), segment);
    }
    assertTrue(last >= index, "the log ends at " + last);
  }

  private void recover(long appliedIndex, long durableIndex) throws IOException {
    try (DurableIndexFile file = new DurableIndexFile(current)) {
      file.advance(durableIndex);
    }
    LogRecovery.recover(storage, appliedIndex, Long.MAX_VALUE);
  }

  private void deleteSegments(int bits) throws IOException {
    for (int i = 0; i < SEGMENTS.size(); i++) {
      if ((bits >> i & 1) != 0) {
        Files.delete(current.resolve(SEGMENTS.get(i)));
      }
    }
  }

  private void write(String segment, int entries) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write("RaftLog1".getBytes(StandardCharsets.US_ASCII));
    for (int i = 0; i < entries; i++) {
      out.write(SegmentFixture.record(10));
    }
    Files.write(current.resolve(segment), out.toByteArray());
  }

  private List<String> segments() throws IOException {
    return LogSegmentPath.getLogSegmentPaths(storage).stream()
        .map(segment -> segment.getPath().getFileName().toString())
        .toList();
  }
}
