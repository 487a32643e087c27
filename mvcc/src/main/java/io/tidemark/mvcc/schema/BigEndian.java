package io.tidemark.mvcc.schema;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Reads and writes fixed-width big-endian integers in byte arrays. */
public final class BigEndian {
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle INTS =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private BigEndian() {}

  public static long getLong(byte[] from, int offset) {
    return (long) LONGS.get(from, offset);
  }

  public static int getInt(byte[] from, int offset) {
    return (int) INTS.get(from, offset);
  }

  public static void putLong(byte[] to, int offset, long value) {
    LONGS.set(to, offset, value);
  }

  public static void putInt(byte[] to, int offset, int value) {
    INTS.set(to, offset, value);
  }
}
