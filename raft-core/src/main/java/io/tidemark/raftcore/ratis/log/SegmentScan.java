package io.tidemark.raftcore.ratis.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/**
 * The valid prefix of a log segment, found by lengths and checksums alone: a start under load has
 * no time to decode the records twice. Pure.
 *
 * @param lastIndex the index of the last valid record; one less than the first index if there is
 *     none
 * @param end the offset after that record, in bytes; 0 if the header is not valid
 * @param tail what follows
 */
record SegmentScan(long lastIndex, int end, Tail tail) {
  /** The smallest unit that a disk writes atomically; larger ones are multiples of it. */
  static final int SECTOR_BYTES = 512;

  private static final int CHECKSUM_BYTES = 4;
  private static final int MAX_VARINT_BYTES = 5;
  private static final int HEADER_BYTES = SegmentedRaftLogFormat.getHeaderLength();

  /** What follows the valid prefix. */
  enum Tail {
    /** Nothing, or preallocated zeros. */
    EMPTY,
    /** A record that runs past the end of the file. */
    PARTIAL,
    /** An invalid record with a sector of zeros, as an unwritten one reads; then anything. */
    TORN,
    /** An invalid record or header that an interrupted write can't explain. */
    CORRUPT
  }

  /** Scans a file's bytes. */
  static SegmentScan of(byte[] bytes, long firstIndex) {
    int header = Math.min(bytes.length, HEADER_BYTES);
    int matching = SegmentedRaftLogFormat.matchHeader(bytes, 0, header);
    if (matching < HEADER_BYTES) {
      // Ratis fsyncs the header before it writes a record, so none can follow a torn one.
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

  /** Where the valid prefix ends, for an error message. */
  String describe(Path segment) {
    return String.format("log entry %d at byte %d of %s is invalid", lastIndex + 1, end, segment);
  }

  /** A sector that missed the record is zero from where the record enters it to its own end. */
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
