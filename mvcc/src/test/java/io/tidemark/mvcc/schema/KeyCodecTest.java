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
  void histKeysSortByUserKeyThenNewestFirst(
      @ForAll("keys") byte[] a,
      @ForAll("keys") byte[] b,
      @ForAll @LongRange(min = 1) long mainA,
      @ForAll @LongRange(min = 1) long mainB) {
    byte[] rowA = KeyCodec.histKey(ByteString.copyFrom(a), mainA);
    byte[] rowB = KeyCodec.histKey(ByteString.copyFrom(b), mainB);
    int keys = Integer.signum(Arrays.compareUnsigned(a, b));
    int expected = keys != 0 ? keys : Long.compare(mainB, mainA);
    assertEquals(expected, Integer.signum(Arrays.compareUnsigned(rowA, rowB)));
    assertEquals(keys == 0, KeyCodec.isSameUserKey(rowA, rowB));
    assertEquals(rowA.length, KeyCodec.histKeyBytes(ByteString.copyFrom(a)));
  }

  @Property(tries = 2000, seed = "1")
  void boundsEncloseAKeysRows(
      @ForAll("keys") byte[] a, @ForAll("keys") byte[] b, @ForAll @LongRange(min = 1) long main) {
    ByteString key = ByteString.copyFrom(a);
    byte[] row = KeyCodec.histKey(key, main);
    assertArrayEquals(a, KeyCodec.histUserKey(row));
    assertEquals(main, KeyCodec.histRevision(row));
    assertTrue(Arrays.compareUnsigned(KeyCodec.histPrefix(key), row) < 0);
    assertTrue(Arrays.compareUnsigned(KeyCodec.histUpperBound(row), row) > 0);
    byte[] other = KeyCodec.histKey(ByteString.copyFrom(b), main);
    if (Arrays.compareUnsigned(b, a) > 0) {
      assertTrue(Arrays.compareUnsigned(KeyCodec.histUpperBound(row), other) < 0);
    }
    boolean atLeast = Arrays.compareUnsigned(b, a) >= 0;
    assertEquals(atLeast, Arrays.compareUnsigned(other, KeyCodec.histPrefix(key)) > 0);
  }

  @Provide
  Arbitrary<byte[]> keys() {
    return Arbitraries.of((byte) 0, (byte) 1, (byte) 2, (byte) 'a', (byte) 0xfe, (byte) 0xff)
        .array(byte[].class)
        .ofMaxSize(5);
  }
}
