package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.testing.EmptyRaftStorage;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.apache.ratis.server.storage.RaftStorage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which damage to a log segment is truncated and which is rejected. The records have indexes
 * 7, 8 and 9.
 */
class TornWriteRepairTest {
  private static final int FIRST = 7;
  private static final int LAST = 9;
  private static final int PADDING = 2_000;

  @TempDir Path directory;
  private Path segment;

  private byte[] intact = {};

  private int lastRecordStart;
  private int lastRecordEnd;

  @BeforeEach
  void write() throws IOException {
    segment = directory.resolve("log_inprogress_7");
    SegmentFixture bytes = SegmentFixture.padded(PADDING);
    intact = bytes.bytes();
    lastRecordStart = bytes.lastRecordStart();
    lastRecordEnd = bytes.lastRecordEnd();
  }

  /**
   * Repairs a segment with the given applied and durable indexes, and returns the resulting bytes.
   */
  private byte[] repair(byte[] bytes, long applied, long fsynced) throws IOException {
    Files.write(segment, bytes);
    try (DurableIndexFile durable = new DurableIndexFile(directory)) {
      durable.advance(fsynced);
      TornWriteRepair.repairSegment(segment, FIRST, applied, durable);
    }
    return Files.readAllBytes(segment);
  }

  private void assertUnchanged(byte[] bytes, long fsynced) throws IOException {
    assertArrayEquals(bytes, repair(bytes, FIRST - 1, fsynced));
  }

  private void assertRejected(byte[] bytes, long applied, long fsynced) throws IOException {
    assertThrows(CorruptDataException.class, () -> repair(bytes, applied, fsynced));
    assertArrayEquals(bytes, Files.readAllBytes(segment));
  }

  private void assertAlwaysRejected(byte[] bytes) throws IOException {
    assertRejected(bytes, FIRST - 1, FIRST - 1);
  }

  /**
   * Asserts that the same bytes count as a torn write before the fsync, and as corruption after it.
   */
  private void assertTruncatedUnlessFsynced(byte[] bytes) throws IOException {
    assertArrayEquals(Arrays.copyOf(intact, lastRecordStart), repair(bytes, LAST - 1, LAST - 1));
    assertRejected(bytes, LAST - 1, LAST);
  }

  private byte[] zeroed(int from, int to) {
    byte[] bytes = intact.clone();
    Arrays.fill(bytes, from, to, (byte) 0);
    return bytes;
  }

  private int sectorWithin(int number) {
    return (lastRecordStart / SegmentScan.SECTOR_BYTES + number) * SegmentScan.SECTOR_BYTES;
  }

  @Test
  void keepsIntactLog() throws IOException {
    assertUnchanged(intact, LAST);
    assertUnchanged(Arrays.copyOf(intact, lastRecordEnd), LAST);
    assertUnchanged(Arrays.copyOf(intact, 8), FIRST - 1);
    assertUnchanged(new byte[PADDING], FIRST - 1);
    assertUnchanged(new byte[0], FIRST - 1);
  }

  /** Every subset of a batch's sectors may have reached the disk. */
  @Test
  void anySectorsOfABatchMayBeMissing() throws IOException {
    int sectors = lastRecordEnd / SegmentScan.SECTOR_BYTES + 1;
    int firstRecordEnd = 8 + SegmentFixture.record(300).length;
    for (int missing = 1; missing < 1 << sectors; missing++) {
      byte[] bytes = intact.clone();
      for (int at = firstRecordEnd; at < lastRecordEnd; at++) {
        if ((missing >> (at / SegmentScan.SECTOR_BYTES) & 1) == 1) {
          bytes[at] = 0;
        }
      }
      int end = Arrays.mismatch(bytes, intact) < lastRecordStart ? firstRecordEnd : lastRecordStart;
      byte[] repaired = Arrays.copyOf(repair(bytes, FIRST, FIRST), intact.length);
      assertArrayEquals(Arrays.copyOf(Arrays.copyOf(intact, end), intact.length), repaired);
      assertRejected(bytes, FIRST, LAST);
    }
  }

  @Test
  void keepsTheBytesOfEachDifferentCutOnce() throws IOException {
    byte[] first = zeroed(sectorWithin(1), sectorWithin(2));
    byte[] second = Arrays.copyOf(intact, lastRecordEnd - 1);
    for (byte[] bytes : List.of(first, second, first)) {
      repair(bytes, LAST - 1, LAST - 1);
    }
    Set<ByteString> kept = new HashSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.broken")) {
      for (Path file : files) {
        assertTrue(kept.add(ByteString.copyFrom(Files.readAllBytes(file))));
      }
    }
    assertEquals(
        Set.of(
            ByteString.copyFrom(first).substring(lastRecordStart, lastRecordEnd),
            ByteString.copyFrom(second).substring(lastRecordStart)),
        kept);
  }

  @Test
  void truncatesRecordPastEndOfFileUnlessFsynced() throws IOException {
    assertTruncatedUnlessFsynced(Arrays.copyOf(intact, lastRecordEnd - 1));
    assertTruncatedUnlessFsynced(Arrays.copyOf(intact, lastRecordStart + 1));
  }

  @Test
  void rejectsZeroedFsyncedRecords() throws IOException {
    assertRejected(zeroed(lastRecordStart, lastRecordEnd), LAST - 1, LAST);
    assertRejected(new byte[PADDING], FIRST - 1, LAST);
  }

  @Test
  void rejectsLogThatEndsAtARecordBeforeTheDurableIndex() throws IOException {
    byte[] shorter = Arrays.copyOf(intact, lastRecordStart);
    assertRejected(shorter, LAST - 1, LAST);
    assertArrayEquals(shorter, repair(shorter, LAST, LAST));
  }

  @Test
  void reopensSegmentAfterCrashBetweenTruncationAndRename() throws IOException {
    try (RaftStorage storage = EmptyRaftStorage.createIn(directory)) {
      Path logDir = storage.getStorageDir().getCurrentDir().toPath();
      byte[] truncated = Arrays.copyOf(intact, lastRecordStart);
      Files.write(logDir.resolve("log_7-9"), truncated);
      try (DurableIndexFile durable = new DurableIndexFile(logDir)) {
        durable.advance(LAST);
        assertThrows(CorruptDataException.class, () -> TornWriteRepair.repair(storage, FIRST));
        durable.lowerTo(LAST - 1);
      }
      assertEquals(LAST - 1, TornWriteRepair.repair(storage, FIRST));
      assertArrayEquals(truncated, Files.readAllBytes(logDir.resolve("log_inprogress_7")));
    }
  }

  @Test
  void flippedBitIsNotTornWrite() throws IOException {
    byte[] bytes = intact.clone();
    bytes[lastRecordStart + 1_000] ^= 1;
    assertAlwaysRejected(bytes);
  }

  @Test
  void lessThanSectorOfZerosIsNotTornWrite() throws IOException {
    assertAlwaysRejected(zeroed(lastRecordEnd - 3, lastRecordEnd));
    assertAlwaysRejected(zeroed(sectorWithin(1) + 1, sectorWithin(2)));
  }

  @Test
  void rejectsTornRecordThatWasApplied() throws IOException {
    byte[] bytes = zeroed(sectorWithin(1), lastRecordEnd);
    assertRejected(bytes, LAST, FIRST - 1);
    assertTruncatedUnlessFsynced(bytes);
  }

  @Test
  void rejectsInvalidRecordLength() throws IOException {
    byte[] bytes = intact.clone();
    Arrays.fill(bytes, lastRecordStart, lastRecordStart + 10, (byte) 0xff);
    assertAlwaysRejected(bytes);
  }

  @Test
  void formatOfTheDurableIndex() throws IOException {
    try (DurableIndexFile durable = new DurableIndexFile(directory)) {
      assertEquals(-1, durable.read());
      durable.advance(258);
      byte[] bytes = Files.readAllBytes(durable.path());
      assertEquals("010000000000000102bd42566b", HexFormat.of().formatHex(bytes));
      assertEquals(258, durable.read());
      bytes[1] ^= 1;
      Files.write(durable.path(), bytes);
      assertEquals(-1, durable.read());
    }
  }
}
