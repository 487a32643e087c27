package io.tidemark.raftcore.ratis.log;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;

/**
 * The valid prefix of a log segment. The scan checks only lengths and checksums, because decoding
 * the records in addition to Ratis would slow down the start.
 *
 * @param lastIndex the index of the last valid record, or the first index minus one if there is
 *     none
 * @param end the byte offset after that record, or 0 if the header is invalid
 * @param tail the kind of data after the valid prefix
 */
record SegmentScan(long lastIndex, int end, Tail tail) {
  /** The smallest unit that a disk writes atomically; larger ones are multiples of it. */
  static final int SECTOR_BYTES = 512;

  private static final int CHECKSUM_BYTES = 4;
  private static final int MAX_VARINT_BYTES = 5;
  private static final int HEADER_BYTES = SegmentedRaftLogFormat.getHeaderLength();

  /** The kind of data after the valid prefix. */
  enum Tail {
    /** Nothing, or preallocated zeros. */
    EMPTY,
    /** A record that runs past the end of the file. */
    PARTIAL,
    /**
     * An invalid record that contains a sector of zeros, which is how an unwritten sector reads.
     * Any data may follow.
     */
    TORN,
    /** An invalid record or header that a torn write cannot explain. */
    CORRUPT
  }

  /** Scans the contents of a segment file. */
  static SegmentScan of(byte[] bytes, long firstIndex) {
    int header = Math.min(bytes.length, HEADER_BYTES);
    int matching = SegmentedRaftLogFormat.matchHeader(bytes, 0, header);
    if (matching < HEADER_BYTES) {
      // The header is incomplete. Ratis fsyncs it before writing any record, so anything but zeros
      // after it is corruption.
      Tail tail = isZero(bytes, matching, bytes.length) ? Tail.EMPTY : Tail.CORRUPT;
      return new SegmentScan(firstIndex - 1, 0, tail);
    }
    long lastIndex = firstIndex - 1;
    int offset = HEADER_BYTES;
    CRC32C checksum = new CRC32C();
    while (offset < bytes.length && bytes[offset] != 0) {
      int length;
      try {
        length =
            CodedInputStream.newInstance(bytes, offset, bytes.length - offset).readRawVarint32();
      } catch (IOException e) {
        boolean truncated = bytes.length - offset < MAX_VARINT_BYTES;
        return new SegmentScan(lastIndex, offset, truncated ? Tail.PARTIAL : Tail.CORRUPT);
      }
      if (length < 0) {
        return new SegmentScan(lastIndex, offset, Tail.CORRUPT);
      }
      long content = CodedOutputStream.computeUInt32SizeNoTag(length) + (long) length;
      if (offset + content + CHECKSUM_BYTES > bytes.length) {
        return new SegmentScan(lastIndex, offset, Tail.PARTIAL);
      }
      int end = offset + (int) content;
      checksum.reset();
      checksum.update(bytes, offset, (int) content);
      if (ByteBuffer.wrap(bytes, end, CHECKSUM_BYTES).getInt() != (int) checksum.getValue()) {
        return new SegmentScan(
            lastIndex, offset, classifyInvalid(bytes, offset, end + CHECKSUM_BYTES));
      }
      offset = end + CHECKSUM_BYTES;
      lastIndex++;
    }
    Tail tail =
        isZero(bytes, offset, bytes.length)
            ? Tail.EMPTY
            : classifyInvalid(bytes, offset, offset + 1);
    return new SegmentScan(lastIndex, offset, tail);
  }

  /** Describes the first invalid record, for an error message. */
  String describe(Path segment) {
    return String.format("log entry %d at byte %d of %s is invalid", lastIndex + 1, end, segment);
  }

  /**
   * Classifies an invalid record as torn if one of the sectors that it spans looks unwritten, that
   * is, all zeros (from the record's start on, in its first sector). Otherwise it is corrupt.
   */
  private static Tail classifyInvalid(byte[] bytes, int from, int to) {
    for (int offset = from; offset < to; ) {
      int sectorEnd = Math.min(bytes.length, (offset / SECTOR_BYTES + 1) * SECTOR_BYTES);
      if (isZero(bytes, offset, sectorEnd)) {
        return Tail.TORN;
      }
      offset = sectorEnd;
    }
    return Tail.CORRUPT;
  }

  private static boolean isZero(byte[] bytes, int from, int to) {
    return SegmentedRaftLogFormat.isTerminator(bytes, from, to - from);
  }
}
