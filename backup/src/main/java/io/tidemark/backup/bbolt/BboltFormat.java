package io.tidemark.backup.bbolt;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Constants and accessors for bbolt's page format. All integers are little-endian, like the
 * machines that write such files. Field sizes below are in bytes.
 *
 * <p>A page starts with id (8), flags (2), count (2) and overflow (4, the number of additional
 * contiguous pages), followed by the elements and then their keys and values. A leaf element is
 * flags (4), position (4), key size (4) and value size (4). A branch element is position (4), key
 * size (4) and child page (8). Positions are relative to the element's start.
 *
 * <p>A bucket is a leaf element with flag 1. Its value is the root page (8) and sequence (8),
 * followed by the bucket's inline page if the root page is 0.
 */
final class BboltFormat {
  static final int PAGE_BYTES = 4096;
  static final int PAGE_HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;
  static final int BUCKET_HEADER_BYTES = 16;

  static final int BRANCH_PAGE = 0x01;
  static final int LEAF_PAGE = 0x02;
  static final int META_PAGE = 0x04;
  static final int FREELIST_PAGE = 0x10;

  static final int BUCKET_ELEMENT = 0x01;

  static final int MAGIC = 0xED0CDAED;
  static final int VERSION = 2;

  /**
   * Size of the meta fields: magic (4), version (4), page size (4), flags (4), root bucket (16),
   * freelist page (8), page count (8) and transaction ID (8).
   */
  static final int META_BYTES = 56;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle INTS =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle SHORTS =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);

  private BboltFormat() {}

  static long getLong(byte[] from, int offset) {
    return (long) LONGS.get(from, offset);
  }

  static int getInt(byte[] from, int offset) {
    return (int) INTS.get(from, offset);
  }

  static int getShort(byte[] from, int offset) {
    return (short) SHORTS.get(from, offset) & 0xffff;
  }

  static void putLong(byte[] to, int offset, long value) {
    LONGS.set(to, offset, value);
  }

  static void putInt(byte[] to, int offset, int value) {
    INTS.set(to, offset, value);
  }

  static void putHeader(byte[] page, long id, int flags, int count, int overflow) {
    putLong(page, 0, id);
    SHORTS.set(page, 8, (short) flags);
    SHORTS.set(page, 10, (short) count);
    putInt(page, 12, overflow);
  }

  /** Computes the 64-bit FNV-1a hash that bbolt uses as the meta checksum. */
  static long checksum(byte[] bytes, int offset, int length) {
    long hash = 0xcbf29ce484222325L;
    for (int i = offset; i < offset + length; i++) {
      hash = (hash ^ (bytes[i] & 0xff)) * 0x100000001b3L;
    }
    return hash;
  }
}
