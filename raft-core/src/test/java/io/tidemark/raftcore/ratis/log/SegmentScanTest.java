package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.ratis.log.SegmentScan.Tail;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests where the valid prefix of a segment ends and how its tail is classified. The records have
 * indexes 7, 8 and 9.
 */
class SegmentScanTest {
  private static final int FIRST = 7;
  private static final int HEADER = 8;
  private static final int PADDING = 100;

  private byte[] intact = {};

  private int lastRecordStart;
  private int lastRecordEnd;

  @BeforeEach
  void write() throws IOException {
    SegmentFixture bytes = SegmentFixture.padded(PADDING);
    intact = bytes.bytes();
    lastRecordStart = bytes.lastRecordStart();
    lastRecordEnd = bytes.lastRecordEnd();
  }

  private static void assertScan(long last, int end, Tail tail, byte[] bytes) {
    assertEquals(new SegmentScan(last, end, tail), SegmentScan.of(bytes, FIRST));
  }

  @Test
  void scansIntactSegment() {
    assertScan(9, lastRecordEnd, Tail.EMPTY, intact);
    assertScan(9, lastRecordEnd, Tail.EMPTY, Arrays.copyOf(intact, lastRecordEnd));
    assertScan(9, lastRecordEnd, Tail.EMPTY, Arrays.copyOf(intact, lastRecordEnd + 1));
  }

  @Test
  void scansSegmentWithoutRecords() {
    assertScan(6, 0, Tail.EMPTY, new byte[0]);
    assertScan(6, HEADER, Tail.EMPTY, Arrays.copyOf(intact, HEADER));
    assertScan(6, 0, Tail.EMPTY, new byte[PADDING]);
  }

  @Test
  void partialHeaderIsEmpty() {
    assertScan(6, 0, Tail.EMPTY, Arrays.copyOf(intact, HEADER - 3));
    assertScan(6, 0, Tail.EMPTY, Arrays.copyOf(Arrays.copyOf(intact, HEADER - 3), PADDING));
  }

  /**
   * A bad header must be corrupt whatever follows it, because a segment that counts as empty would
   * be deleted.
   */
  @Test
  void foreignHeaderIsCorrupt() {
    SegmentScan corrupt = new SegmentScan(6, 0, Tail.CORRUPT);
    for (int at = 0; at < HEADER; at++) {
      byte[] bytes = intact.clone();
      bytes[at] ^= 1;
      assertEquals(corrupt, SegmentScan.of(bytes, FIRST));
      assertEquals(corrupt, SegmentScan.of(Arrays.copyOf(bytes, HEADER), FIRST));
    }
    byte[] zeros = intact.clone();
    Arrays.fill(zeros, 0, HEADER, (byte) 0);
    assertEquals(corrupt, SegmentScan.of(zeros, FIRST));
    assertEquals(corrupt, SegmentScan.of(new byte[] {'d'}, FIRST));
  }

  @Test
  void recordPastEndOfFileIsPartial() {
    assertScan(8, lastRecordStart, Tail.PARTIAL, Arrays.copyOf(intact, lastRecordEnd - 1));
    assertScan(8, lastRecordStart, Tail.PARTIAL, Arrays.copyOf(intact, lastRecordStart + 2));
    assertScan(8, lastRecordStart, Tail.PARTIAL, Arrays.copyOf(intact, lastRecordStart + 1));
  }

  @Test
  void wrongChecksumIsCorrupt() {
    byte[] bytes = intact.clone();
    bytes[lastRecordStart + 1_000] ^= 1;
    assertEquals(new SegmentScan(8, lastRecordStart, Tail.CORRUPT), SegmentScan.of(bytes, FIRST));
  }

  /** A length is a non-negative varint of at most 10 bytes. */
  @Test
  void invalidLengthIsCorrupt() {
    byte[] endless = intact.clone();
    Arrays.fill(endless, lastRecordStart, lastRecordStart + 20, (byte) 0xff);
    assertEquals(new SegmentScan(8, lastRecordStart, Tail.CORRUPT), SegmentScan.of(endless, FIRST));
    byte[] negative = intact.clone();
    Arrays.fill(negative, lastRecordStart, lastRecordStart + 4, (byte) 0xff);
    negative[lastRecordStart + 4] = 0x0f;
    assertEquals(
        new SegmentScan(8, lastRecordStart, Tail.CORRUPT), SegmentScan.of(negative, FIRST));
  }

  /** A zeroed record must not hide the data that follows it. */
  @Test
  void dataAfterZerosIsCorrupt() {
    byte[] bytes = intact.clone();
    Arrays.fill(bytes, HEADER, HEADER + 50, (byte) 0);
    assertEquals(new SegmentScan(6, HEADER, Tail.CORRUPT), SegmentScan.of(bytes, FIRST));
    byte[] end = intact.clone();
    end[end.length - 1] = 1;
    assertEquals(new SegmentScan(9, lastRecordEnd, Tail.CORRUPT), SegmentScan.of(end, FIRST));
  }
}
