package io.tidemark.raftcore.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.ratis.log.SegmentScan.Tail;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Where the records of a segment end, byte by byte. Records have indexes 7, 8 and 9. */
class SegmentScanTest {
  private static final int FIRST = 7;
  private static final int HEADER = 8;
  private static final int PADDING = 100;

  private byte[] whole = {};

  private int lastFrom;
  private int lastTo;

  @BeforeEach
  void write() throws IOException {
    SegmentFixture bytes = SegmentFixture.padded(PADDING);
    whole = bytes.whole();
    lastFrom = bytes.lastFrom();
    lastTo = bytes.lastTo();
  }

  private static void assertScan(long last, int end, Tail tail, byte[] bytes) {
    assertEquals(new SegmentScan(last, end, tail), SegmentScan.of(bytes, FIRST));
  }

  @Test
  void wholeSegment() {
    assertScan(9, lastTo, Tail.EMPTY, whole);
    assertScan(9, lastTo, Tail.EMPTY, Arrays.copyOf(whole, lastTo));
    assertScan(9, lastTo, Tail.EMPTY, Arrays.copyOf(whole, lastTo + 1));
  }

  @Test
  void noRecords() {
    assertScan(6, 0, Tail.EMPTY, new byte[0]);
    assertScan(6, HEADER, Tail.EMPTY, Arrays.copyOf(whole, HEADER));
    assertScan(6, 0, Tail.EMPTY, new byte[PADDING]);
  }

  @Test
  void headerThatWasNeverWrittenWhole() {
    assertScan(6, 0, Tail.EMPTY, Arrays.copyOf(whole, HEADER - 3));
    assertScan(6, 0, Tail.EMPTY, Arrays.copyOf(Arrays.copyOf(whole, HEADER - 3), PADDING));
  }

  /** Whatever stands behind it, it is refused: an empty log would be deleted. */
  @Test
  void headerOfSomethingElse() {
    SegmentScan refused = new SegmentScan(6, 0, Tail.CORRUPT);
    for (int at = 0; at < HEADER; at++) {
      byte[] bytes = whole.clone();
      bytes[at] ^= 1;
      assertEquals(refused, SegmentScan.of(bytes, FIRST));
      assertEquals(refused, SegmentScan.of(Arrays.copyOf(bytes, HEADER), FIRST));
    }
    byte[] zeros = whole.clone();
    Arrays.fill(zeros, 0, HEADER, (byte) 0);
    assertEquals(refused, SegmentScan.of(zeros, FIRST));
    assertEquals(refused, SegmentScan.of(new byte[] {'d'}, FIRST));
  }

  @Test
  void lastRecordRunsOverTheEnd() {
    assertScan(8, lastFrom, Tail.PARTIAL, Arrays.copyOf(whole, lastTo - 1));
    assertScan(8, lastFrom, Tail.PARTIAL, Arrays.copyOf(whole, lastFrom + 2));
    assertScan(8, lastFrom, Tail.PARTIAL, Arrays.copyOf(whole, lastFrom + 1));
  }

  @Test
  void wrongChecksum() {
    byte[] bytes = whole.clone();
    bytes[lastFrom + 1_000] ^= 1;
    assertEquals(new SegmentScan(8, lastFrom, Tail.CORRUPT), SegmentScan.of(bytes, FIRST));
  }

  /** Lengths have 10 bytes at most, and aren't negative. */
  @Test
  void lengthThatIsNone() {
    byte[] endless = whole.clone();
    Arrays.fill(endless, lastFrom, lastFrom + 20, (byte) 0xff);
    assertEquals(new SegmentScan(8, lastFrom, Tail.CORRUPT), SegmentScan.of(endless, FIRST));
    byte[] negative = whole.clone();
    Arrays.fill(negative, lastFrom, lastFrom + 4, (byte) 0xff);
    negative[lastFrom + 4] = 0x0f;
    assertEquals(new SegmentScan(8, lastFrom, Tail.CORRUPT), SegmentScan.of(negative, FIRST));
  }

  /** Zeros where a record was don't make what follows them dispensable. */
  @Test
  void recordBehindZeros() {
    byte[] bytes = whole.clone();
    Arrays.fill(bytes, HEADER, HEADER + 50, (byte) 0);
    assertEquals(new SegmentScan(6, HEADER, Tail.CORRUPT), SegmentScan.of(bytes, FIRST));
    byte[] end = whole.clone();
    end[end.length - 1] = 1;
    assertEquals(new SegmentScan(9, lastTo, Tail.CORRUPT), SegmentScan.of(end, FIRST));
  }
}
