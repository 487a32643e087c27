package io.tidemark.mvcc.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyComparatorTest {
  private static final List<ByteString> ASCENDING =
      List.of(
          ByteString.EMPTY,
          bytes(0),
          bytes(0, 0),
          bytes(0, 0xff),
          bytes(1),
          bytes(0x7f),
          bytes(0x80),
          bytes(0x80, 1),
          bytes(0xff),
          bytes(0xff, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9),
          bytes(0xff, 0, 1, 2, 3, 4, 5, 6, 7, 8, 0x90),
          bytes(0xff, 0, 1, 2, 3, 4, 5, 6, 7, 8, 0x90, 0),
          bytes(0xff, 0xff));

  /** Short and long keys take different code paths, and from 128 bytes on, a key is a rope. */
  @Test
  void comparesBytesAsUnsignedAndSortsPrefixFirst() {
    for (int length = 0; length <= 140; length++) {
      assertAscendingAfterPrefix(length);
    }
  }

  private static void assertAscendingAfterPrefix(int prefixLength) {
    ByteString prefix = bytes(new int[prefixLength]);
    List<ByteString> keys = ASCENDING.stream().map(prefix::concat).toList();
    for (int i = 0; i < keys.size(); i++) {
      for (int j = 0; j < keys.size(); j++) {
        assertOrder(Integer.compare(i, j), keys.get(i), keys.get(j));
      }
    }
    assertOrder(-1, prefix.substring(0, prefixLength / 2), keys.get(1));
    assertOrder(1, bytes(1), prefix.concat(bytes(0)));
  }

  private static void assertOrder(int expected, ByteString left, ByteString right) {
    for (ByteString one : representations(left)) {
      for (ByteString other : representations(right)) {
        assertEquals(expected, Integer.signum(KeyComparator.compare(one, other)));
      }
    }
  }

  /** Returns the key as it is, as a whole array, as a part of an array, and in direct memory. */
  private static List<ByteString> representations(ByteString key) {
    byte[] bytes = key.toByteArray();
    byte[] padded = bytes(9).concat(key).concat(bytes(9)).toByteArray();
    return List.of(
        key,
        ByteString.copyFrom(bytes),
        UnsafeByteOperations.unsafeWrap(padded, 1, bytes.length),
        UnsafeByteOperations.unsafeWrap(ByteBuffer.allocateDirect(bytes.length).put(bytes).flip()));
  }

  private static ByteString bytes(int... values) {
    byte[] bytes = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      bytes[i] = (byte) values[i];
    }
    return ByteString.copyFrom(bytes);
  }
}
