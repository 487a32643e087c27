package io.tidemark.mvcc.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

final class KeyRangeSetProperties {
  private static final ByteString OPEN = bytes(0);

  /**
   * For each byte value around 127, the one-byte key and two keys that extend it; plus one key
   * greater than all others.
   */
  private static final List<ByteString> UNIVERSE = universe();

  private static ByteString bytes(int... values) {
    byte[] bytes = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      bytes[i] = (byte) values[i];
    }
    return ByteString.copyFrom(bytes);
  }

  private static List<ByteString> universe() {
    List<ByteString> keys = new ArrayList<>();
    for (int value = 117; value < 146; value++) {
      keys.add(bytes(value));
      keys.add(bytes(value, 0));
      keys.add(bytes(value, 7));
    }
    keys.add(bytes(255, 255));
    return keys;
  }

  /** Returns a range end. Length 0 selects a single key, and a length above 8 is open-ended. */
  private static ByteString end(int begin, int length) {
    if (length == 0) {
      return ByteString.EMPTY;
    }
    return length > 8 ? OPEN : bytes(begin + length);
  }

  private static boolean contains(ByteString key, ByteString end, ByteString candidate) {
    var order = ByteString.unsignedLexicographicalComparator();
    if (end.isEmpty()) {
      return key.equals(candidate);
    }
    return order.compare(key, candidate) <= 0
        && (end.equals(OPEN) || order.compare(candidate, end) < 0);
  }

  @Property(tries = 1000, seed = "1")
  void enclosesAndComplementMatchTheAddedKeys(
      @ForAll @Size(max = 8) List<@IntRange(min = 118, max = 136) Integer> begins,
      @ForAll @Size(value = 8) List<@IntRange(min = -2, max = 9) Integer> lengths,
      @ForAll @IntRange(min = 118, max = 136) int begin,
      @ForAll @IntRange(min = 0, max = 9) int length) {
    KeyRangeSet set = new KeyRangeSet();
    List<ByteString> covered = new ArrayList<>();
    List<KeyRangeSet> parts = List.of(new KeyRangeSet(), new KeyRangeSet(), new KeyRangeSet());
    for (int i = 0; i < begins.size(); i++) {
      ByteString key = bytes(begins.get(i));
      ByteString end = end(begins.get(i), lengths.get(i));
      set.add(new KeyRange(key, end));
      parts.get(i % parts.size()).add(new KeyRange(key, end));
      UNIVERSE.stream().filter(candidate -> contains(key, end, candidate)).forEach(covered::add);
    }
    ByteString key = bytes(begin);
    ByteString end = end(begin, length);
    boolean expected =
        UNIVERSE.stream()
            .filter(candidate -> contains(key, end, candidate))
            .allMatch(covered::contains);
    assertEquals(expected, KeyRangeSet.unionEncloses(parts, new KeyRange(key, end)));
    assertEquals(expected, KeyRangeSet.unionEncloses(List.of(set), new KeyRange(key, end)));
    List<KeyRange> gaps = set.complementIn(new KeyRange(key, end));
    assertEquals(
        UNIVERSE.stream()
            .filter(each -> contains(key, end, each) && !covered.contains(each))
            .toList(),
        gaps.stream().flatMap(gap -> UNIVERSE.stream().filter(gap::contains)).toList());
  }

  @Property(tries = 200, seed = "1")
  void emptyRangeIsCheckedAsItsStartKey(
      @ForAll @IntRange(min = 118, max = 136) int begin,
      @ForAll @IntRange(min = -8, max = 0) int length) {
    KeyRangeSet set = new KeyRangeSet();
    set.add(new KeyRange(bytes(120), bytes(130)));
    assertEquals(
        begin >= 120 && begin < 130,
        KeyRangeSet.unionEncloses(List.of(set), new KeyRange(bytes(begin), bytes(begin + length))));
  }

  /** Uses keys around 127, where signed and unsigned byte order differ. */
  @Property(tries = 500, seed = "1")
  void holdsExactlyWhatWasAdded(
      @ForAll @Size(max = 12) List<@IntRange(min = 118, max = 138) Integer> begins,
      @ForAll @Size(value = 12) List<@IntRange(min = -3, max = 6) Integer> lengths) {
    KeyRangeSet set = new KeyRangeSet();
    boolean[] expected = new boolean[256];
    for (int i = 0; i < begins.size(); i++) {
      int begin = begins.get(i);
      int end = begin + lengths.get(i);
      if (begin % 5 == 0) {
        set.add(KeyRange.single(bytes(begin)));
        expected[begin] = true;
        continue;
      }
      set.add(new KeyRange(bytes(begin), bytes(end)));
      for (int value = begin; value < end; value++) {
        expected[value] = true;
      }
    }
    for (int value = 0; value < 256; value++) {
      assertEquals(expected[value], set.contains(bytes(value)), "key " + value);
    }
  }
}
