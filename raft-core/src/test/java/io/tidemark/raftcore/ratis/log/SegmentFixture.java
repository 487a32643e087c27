package io.tidemark.raftcore.ratis.log;

import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * The bytes of a log segment: a header, two records of 300 bytes, one of 3,000 bytes, and zero
 * padding.
 *
 * @param lastRecordStart the offset of the last record
 * @param lastRecordEnd the offset after the last record's checksum
 */
record SegmentFixture(byte[] bytes, int lastRecordStart, int lastRecordEnd) {
  /** Builds a segment that ends with the given number of zeros. */
  static SegmentFixture padded(int zeros) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write("RaftLog1".getBytes(StandardCharsets.US_ASCII));
    out.write(record(300));
    out.write(record(300));
    int lastRecordStart = out.size();
    out.write(record(3_000));
    int lastRecordEnd = out.size();
    out.write(new byte[zeros]);
    return new SegmentFixture(out.toByteArray(), lastRecordStart, lastRecordEnd);
  }

  /** Encodes one record: length, content and checksum. */
  static byte[] record(int length) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    byte[] varint = new byte[CodedOutputStream.computeUInt32SizeNoTag(length)];
    CodedOutputStream.newInstance(varint).writeUInt32NoTag(length);
    out.write(varint);
    byte[] content = new byte[length];
    Arrays.fill(content, (byte) 'x');
    out.write(content);
    CRC32C checksum = new CRC32C();
    checksum.update(out.toByteArray());
    out.write(ByteBuffer.allocate(4).putInt((int) checksum.getValue()).array());
    return out.toByteArray();
  }
}
