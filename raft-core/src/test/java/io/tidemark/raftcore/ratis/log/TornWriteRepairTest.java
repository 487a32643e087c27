package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.raftcore.snapshot.CorruptDataException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is cut off a log segment, and what isn't, byte by byte. Records have indexes 7, 8 and 9. */
class TornWriteRepairTest {
  private static final int FIRST = 7;
  private static final int LAST = 9;
  private static final int PADDING = 2_000;

  @TempDir Path directory;
  private Path segment;

  private byte[] whole = {};

  private int lastFrom;
  private int lastTo;

  @BeforeEach
  void write() throws IOException {
    segment = directory.resolve("log_inprogress_7");
    SegmentFixture bytes = SegmentFixture.padded(PADDING);
    whole = bytes.whole();
    lastFrom = bytes.lastFrom();
    lastTo = bytes.lastTo();
  }

  /** What is left of the bytes, given the store's applied index and the durable index. */
  private byte[] left(byte[] bytes, long applied, long fsynced) throws IOException {
    Files.write(segment, bytes);
    try (DurableIndexFile durable = new DurableIndexFile(directory)) {
      durable.advance(fsynced);
      TornWriteRepair.cut(segment, FIRST, applied, durable);
    }
    return Files.readAllBytes(segment);
  }

  private void stays(byte[] bytes, long fsynced) throws IOException {
    assertArrayEquals(bytes, left(bytes, FIRST - 1, fsynced));
  }

  private void isRefused(byte[] bytes, long applied, long fsynced) throws IOException {
    assertThrows(CorruptDataException.class, () -> left(bytes, applied, fsynced));
    assertArrayEquals(bytes, Files.readAllBytes(segment));
  }

  private void isAlwaysRefused(byte[] bytes) throws IOException {
    isRefused(bytes, FIRST - 1, FIRST - 1);
  }

  /** The same bytes are a torn write before the fsync, and damage after it. */
  private void isCutUnlessFsynced(byte[] bytes) throws IOException {
    assertArrayEquals(Arrays.copyOf(whole, lastFrom), left(bytes, LAST - 1, LAST - 1));
    isRefused(bytes, LAST - 1, LAST);
  }

  private byte[] zeroed(int from, int to) {
    byte[] bytes = whole.clone();
    Arrays.fill(bytes, from, to, (byte) 0);
    return bytes;
  }

  private int sectorWithin(int number) {
    return (lastFrom / SegmentScan.SECTOR + number) * SegmentScan.SECTOR;
  }

  @Test
  void wholeLogStays() throws IOException {
    stays(whole, LAST);
    stays(Arrays.copyOf(whole, lastTo), LAST);
    stays(Arrays.copyOf(whole, 8), FIRST - 1);
    stays(new byte[PADDING], FIRST - 1);
    stays(new byte[0], FIRST - 1);
  }

  /** Every subset of a batch's sectors may have reached the disk. */
  @Test
  void anySectorsOfABatchMayBeMissing() throws IOException {
    int sectors = lastTo / SegmentScan.SECTOR + 1;
    int firstTo = 8 + SegmentFixture.record(300).length;
    for (int missing = 1; missing < 1 << sectors; missing++) {
      byte[] bytes = whole.clone();
      for (int at = firstTo; at < lastTo; at++) {
        if ((missing >> (at / SegmentScan.SECTOR) & 1) == 1) {
          bytes[at] = 0;
        }
      }
      int end = Arrays.mismatch(bytes, whole) < lastFrom ? firstTo : lastFrom;
      byte[] left = Arrays.copyOf(left(bytes, FIRST, FIRST), whole.length);
      assertArrayEquals(Arrays.copyOf(Arrays.copyOf(whole, end), whole.length), left);
      isRefused(bytes, FIRST, LAST);
    }
  }

  @Test
  void recordThatRunsPastTheEndOfTheFile() throws IOException {
    isCutUnlessFsynced(Arrays.copyOf(whole, lastTo - 1));
    isCutUnlessFsynced(Arrays.copyOf(whole, lastFrom + 1));
  }

  @Test
  void fsyncedRecordsThatAreAllZeros() throws IOException {
    isRefused(zeroed(lastFrom, lastTo), LAST - 1, LAST);
    isRefused(new byte[PADDING], FIRST - 1, LAST);
  }

  @Test
  void crashBetweenRaftsTruncationAndLoweringTheDurableIndex() throws IOException {
    stays(Arrays.copyOf(whole, lastFrom), LAST);
  }

  @Test
  void oneBitIsNoIncompleteWrite() throws IOException {
    byte[] bytes = whole.clone();
    bytes[lastFrom + 1_000] ^= 1;
    isAlwaysRefused(bytes);
  }

  @Test
  void lessThanASectorOfZerosIsNoIncompleteWrite() throws IOException {
    isAlwaysRefused(zeroed(lastTo - 3, lastTo));
    isAlwaysRefused(zeroed(sectorWithin(1) + 1, sectorWithin(2)));
  }

  @Test
  void whatTheStoreHasWasWholeOnce() throws IOException {
    byte[] bytes = zeroed(sectorWithin(1), lastTo);
    isRefused(bytes, LAST, FIRST - 1);
    isCutUnlessFsynced(bytes);
  }

  @Test
  void absurdLengthIsRefused() throws IOException {
    byte[] bytes = whole.clone();
    Arrays.fill(bytes, lastFrom, lastFrom + 10, (byte) 0xff);
    isAlwaysRefused(bytes);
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
