package io.tidemark.raftcore.peer;

import java.nio.ByteBuffer;

/** Encodes an array of longs as eight big-endian bytes each. Decoding ignores trailing bytes. */
final class LongArrayCodec {
  private LongArrayCodec() {}

  static byte[] toBytes(long[] numbers) {
    ByteBuffer out = ByteBuffer.allocate(numbers.length * Long.BYTES);
    for (long number : numbers) {
      out.putLong(number);
    }
    return out.array();
  }

  static long[] fromBytes(byte[] bytes) {
    long[] numbers = new long[bytes.length / Long.BYTES];
    ByteBuffer.wrap(bytes).asLongBuffer().get(numbers);
    return numbers;
  }
}
