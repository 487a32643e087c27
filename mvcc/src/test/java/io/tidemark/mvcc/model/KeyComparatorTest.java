package io.tidemark.mvcc.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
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

  @Test
  void comparesBytesAsUnsignedAndSortsPrefixFirst() {
    // Try prefixes of every length, because short and long keys take different code paths.
    for (int length = 0; length <= 40; length++) {
      assertAscending(ASCENDING.stream().map(bytes(new int[length])::concat).toList());
    }
  }

  private static void assertAscending(List<ByteString> keys) {
    for (int i = 0; i < keys.size(); i++) {
      for (int j = 0; j < keys.size(); j++) {
        assertEquals(
            Integer.compare(i, j), Integer.signum(KeyComparator.compare(keys.get(i), keys.get(j))));
      }
    }
  }

  /** Covers substrings and ropes, as protobuf parsing produces them. */
  @Test
  void theRepresentationDoesNotMatter() {
    ByteString whole = ByteString.copyFromUtf8("x/registry/pods/ax");
    ByteString slice = whole.substring(1, whole.size() - 1);
    ByteString rope =
        ByteString.copyFromUtf8("/registry/".repeat(30)).concat(ByteString.copyFromUtf8("pods/a"));
    assertEquals(0, KeyComparator.compare(slice, ByteString.copyFromUtf8("/registry/pods/a")));
    assertEquals(0, KeyComparator.compare(rope, ByteString.copyFrom(rope.toByteArray())));
    assertEquals(1, Integer.signum(KeyComparator.compare(slice, rope)));
  }

  private static ByteString bytes(int... values) {
    byte[] bytes = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      bytes[i] = (byte) values[i];
    }
    return ByteString.copyFrom(bytes);
  }
}
