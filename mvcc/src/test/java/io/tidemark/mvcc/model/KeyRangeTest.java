package io.tidemark.mvcc.model;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyRangeTest {
  @Test
  void single() {
    KeyRange range = KeyRange.single(utf8("a"));
    assertTrue(range.isSingle());
    assertFalse(range.isEmpty());
    assertTrue(range.contains(utf8("a")));
    assertFalse(range.contains(utf8("a\0")));
  }

  @Test
  void halfOpen() {
    KeyRange range = new KeyRange(utf8("a"), utf8("c"));
    assertTrue(range.contains(utf8("a")));
    assertTrue(range.contains(utf8("b\u007f")));
    assertFalse(range.contains(utf8("c")));
    assertFalse(range.contains(utf8("A")));
  }

  @Test
  void bytesAreUnsigned() {
    KeyRange range = new KeyRange(utf8("a"), bytes(0x80));
    assertFalse(range.isEmpty());
    assertTrue(range.contains(bytes(0x7f, 0xff)));
    assertFalse(range.contains(bytes(0xff)));
  }

  @Test
  void unbounded() {
    assertTrue(KeyRange.from(utf8("b")).contains(bytes(0xff, 0xff)));
    assertFalse(KeyRange.from(utf8("b")).contains(utf8("a")));
    assertTrue(KeyRange.ALL.contains(ByteString.EMPTY));
    assertFalse(KeyRange.ALL.isEmpty());
  }

  @Test
  void emptyWhenTheEndIsNotAboveTheKey() {
    assertTrue(new KeyRange(utf8("b"), utf8("b")).isEmpty());
    assertTrue(new KeyRange(utf8("b"), utf8("a")).isEmpty());
    assertFalse(new KeyRange(utf8("b"), utf8("b\0")).isEmpty());
    assertFalse(new KeyRange(utf8("b"), bytes(0)).isEmpty());
  }

  /** The shortest keys look like the ends that mean a single key and all keys. */
  @Test
  void afterHasExactlyTheKeysThatAScanHasNotPassed() {
    List<ByteString> bounds =
        List.of(bytes(), bytes(0), bytes(0, 0), bytes(0, 1), bytes(1), bytes(2));
    List<ByteString> keys = bounds.subList(1, bounds.size());
    for (List<ByteString> drawn : Lists.cartesianProduct(bounds, bounds, bounds)) {
      KeyRange range = new KeyRange(drawn.get(0), drawn.get(1));
      ByteString last = drawn.get(2);
      if (!range.contains(last)) {
        continue;
      }
      for (int direction : new int[] {1, -1}) {
        assertEquals(
            keys.stream()
                .filter(
                    key -> range.contains(key) && direction * KeyComparator.compare(key, last) > 0)
                .toList(),
            keys.stream().filter(range.after(last, direction < 0)::contains).toList(),
            drawn + " in direction " + direction);
      }
    }
  }

  @Test
  void prefix() {
    assertEquals(new KeyRange(utf8("ab"), utf8("ac")), KeyRange.prefix(utf8("ab")));
    assertEquals(new KeyRange(bytes('a', 0xff), utf8("b")), KeyRange.prefix(bytes('a', 0xff)));
    assertEquals(KeyRange.from(bytes(0xff)), KeyRange.prefix(bytes(0xff)));
    assertEquals(KeyRange.ALL, KeyRange.prefix(ByteString.EMPTY));
  }

  @Test
  void enclosingCoversAllKeys() {
    List<ByteString> keys = List.of(utf8("c"), utf8("a"), utf8("b"));
    assertEquals(new KeyRange(utf8("a"), utf8("c\0")), KeyRange.enclosing(keys, key -> key));
    assertEquals(KeyRange.ALL, KeyRange.enclosing(List.<ByteString>of(), key -> key));
  }

  @Test
  void spanCoversBothRanges() {
    KeyRange middle = new KeyRange(utf8("b"), utf8("d"));
    assertSpan(middle, middle, KeyRange.single(utf8("c")));
    assertSpan(new KeyRange(utf8("a"), utf8("d")), middle, KeyRange.single(utf8("a")));
    assertSpan(new KeyRange(utf8("b"), utf8("d\0")), middle, KeyRange.single(utf8("d")));
    assertSpan(new KeyRange(utf8("b"), utf8("z")), middle, new KeyRange(utf8("x"), utf8("z")));
    assertSpan(KeyRange.from(utf8("b")), middle, KeyRange.from(utf8("c")));
    assertSpan(KeyRange.ALL, middle, KeyRange.ALL);
  }

  private static void assertSpan(KeyRange expected, KeyRange one, KeyRange other) {
    assertEquals(expected, one.span(other));
    assertEquals(expected, other.span(one));
  }

  @Test
  void rangesIntersectWhenTheyShareAKey() {
    KeyRange middle = new KeyRange(utf8("b"), utf8("d"));
    for (KeyRange other :
        List.of(
            KeyRange.ALL,
            KeyRange.from(utf8("c")),
            KeyRange.single(utf8("b")),
            new KeyRange(utf8("a"), utf8("b\0")),
            new KeyRange(utf8("c"), utf8("z")))) {
      assertTrue(middle.intersects(other) && other.intersects(middle), other::toString);
    }
    for (KeyRange other :
        List.of(
            KeyRange.from(utf8("d")),
            KeyRange.single(utf8("a")),
            KeyRange.single(utf8("d")),
            new KeyRange(utf8("a"), utf8("b")))) {
      assertFalse(middle.intersects(other) || other.intersects(middle), other::toString);
    }
  }

  private static ByteString bytes(int... values) {
    byte[] out = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      out[i] = (byte) values[i];
    }
    return ByteString.copyFrom(out);
  }
}
