package io.tidemark.mvcc.schema;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.LongRange;

class KeyCodecTest {
  @Property(tries = 2000, seed = "1")
  void historyKeysSortByUserKeyThenNewestFirst(
      @ForAll("keys") byte[] a,
      @ForAll("keys") byte[] b,
      @ForAll @LongRange(min = 1) long mainA,
      @ForAll @LongRange(min = 1) long mainB) {
    byte[] rowA = KeyCodec.historyKey(ByteString.copyFrom(a), mainA);
    byte[] rowB = KeyCodec.historyKey(ByteString.copyFrom(b), mainB);
    int keys = Integer.signum(Arrays.compareUnsigned(a, b));
    int expected = keys != 0 ? keys : Long.compare(mainB, mainA);
    assertEquals(expected, Integer.signum(Arrays.compareUnsigned(rowA, rowB)));
    assertEquals(keys == 0, KeyCodec.isSameUserKey(rowA, rowB));
    assertEquals(rowA.length, KeyCodec.escapedSize(ByteString.copyFrom(a)) + 2 + Long.BYTES);
  }

  @Property(tries = 2000, seed = "1")
  void boundsEncloseAKeysRows(
      @ForAll("keys") byte[] a, @ForAll("keys") byte[] b, @ForAll @LongRange(min = 1) long main) {
    ByteString key = ByteString.copyFrom(a);
    byte[] row = KeyCodec.historyKey(key, main);
    assertArrayEquals(a, KeyCodec.historyUserKey(row));
    assertEquals(main, KeyCodec.historyRevision(row));
    assertTrue(Arrays.compareUnsigned(KeyCodec.historyPrefix(key), row) < 0);
    assertTrue(Arrays.compareUnsigned(KeyCodec.historyUpperBound(row), row) > 0);
    byte[] other = KeyCodec.historyKey(ByteString.copyFrom(b), main);
    if (Arrays.compareUnsigned(b, a) > 0) {
      assertTrue(Arrays.compareUnsigned(KeyCodec.historyUpperBound(row), other) < 0);
    }
    boolean atLeast = Arrays.compareUnsigned(b, a) >= 0;
    assertEquals(atLeast, Arrays.compareUnsigned(other, KeyCodec.historyPrefix(key)) > 0);
  }

  @Provide
  Arbitrary<byte[]> keys() {
    return Arbitraries.of((byte) 0, (byte) 1, (byte) 2, (byte) 'a', (byte) 0xfe, (byte) 0xff)
        .array(byte[].class)
        .ofMaxSize(5);
  }
}
