package io.tidemark.mvcc.schema;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.SystemTable;
import java.util.Arrays;

/**
 * Encodes and decodes the composite row keys. The keys sort by user key, so there is no in-memory
 * index like etcd's {@code treeIndex}.
 *
 * <p>A {@code history} key is the user key with each 00 byte escaped as 00 FF, the terminator 00
 * 01, and the complement of the main revision, so that rows sort by user key and then newest first.
 * An {@code events} key is the main revision and the sub-revision. A {@code system} key is the
 * table code and the key.
 */
public final class KeyCodec {
  public static final int EVENT_KEY_BYTES = 12;
  private static final int HISTORY_SUFFIX_BYTES = 10;

  private KeyCodec() {}

  /**
   * Returns a {@code history} key that sorts before all versions of {@code key} and after those of
   * every smaller key.
   */
  public static byte[] historyPrefix(ByteString key) {
    return escape(key, 0);
  }

  /** Returns the exclusive upper bound of the versions of the user key in {@code historyKey}. */
  public static byte[] historyUpperBound(byte[] historyKey) {
    byte[] out = Arrays.copyOf(historyKey, historyKey.length - Long.BYTES);
    out[out.length - 1] = 2;
    return out;
  }

  public static byte[] historyKey(ByteString key, long main) {
    byte[] out = escape(key, HISTORY_SUFFIX_BYTES);
    int escaped = out.length - HISTORY_SUFFIX_BYTES;
    out[escaped] = 0;
    out[escaped + 1] = 1;
    BigEndian.putLong(out, escaped + 2, ~main);
    return out;
  }

  /** Returns a copy of {@code historyKey} with its revision replaced by {@code main}. */
  public static byte[] historyKeyWithRevision(byte[] historyKey, long main) {
    byte[] out = historyKey.clone();
    BigEndian.putLong(out, out.length - Long.BYTES, ~main);
    return out;
  }

  public static long historyRevision(byte[] historyKey) {
    return ~BigEndian.getLong(historyKey, historyKey.length - Long.BYTES);
  }

  public static boolean isSameUserKey(byte[] historyKey, byte[] other) {
    return historyKey.length == other.length
        && Arrays.equals(
            historyKey, 0, historyKey.length - Long.BYTES, other, 0, other.length - Long.BYTES);
  }

  public static byte[] historyUserKey(byte[] historyKey) {
    int end = historyKey.length - HISTORY_SUFFIX_BYTES;
    byte[] out = new byte[end];
    int length = 0;
    for (int i = 0; i < end; i++) {
      out[length++] = historyKey[i];
      if (historyKey[i] == 0) {
        i++;
      }
    }
    return length == end ? out : Arrays.copyOf(out, length);
  }

  public static byte[] eventKey(long main, int sub) {
    byte[] out = new byte[EVENT_KEY_BYTES];
    BigEndian.putLong(out, 0, main);
    BigEndian.putInt(out, Long.BYTES, sub);
    return out;
  }

  public static int subRevision(byte[] eventKey) {
    return BigEndian.getInt(eventKey, Long.BYTES);
  }

  /** Returns the main revision of an {@code events} key. */
  public static long mainRevision(byte[] key) {
    return BigEndian.getLong(key, 0);
  }

  public static byte[] tableKey(SystemTable table, ByteString key) {
    byte[] out = new byte[1 + key.size()];
    out[0] = table.code();
    key.copyTo(out, 1);
    return out;
  }

  /** Strips the table code that {@link #tableKey} prepends. */
  public static ByteString tableRowKey(ByteString tableKey) {
    return tableKey.substring(1);
  }

  /**
   * Returns the exclusive upper bound of the keys that start with {@code prefix}, which must
   * contain a byte other than 0xff.
   */
  public static byte[] prefixEnd(byte[] prefix) {
    return KeyRange.prefix(UnsafeByteOperations.unsafeWrap(prefix)).rangeEnd().toByteArray();
  }

  /** Returns the length of a user key within a {@code history} key. */
  public static int escapedSize(ByteString key) {
    return key.size() + countZeros(key.toByteArray(), key.size());
  }

  /** Returns the escaped key, followed by room for a suffix. */
  private static byte[] escape(ByteString key, int suffixBytes) {
    // Without the optimizing compiler, a copy is much cheaper than a call for each byte.
    int size = key.size();
    byte[] plain = new byte[size + suffixBytes];
    key.copyTo(plain, 0);
    int zeros = countZeros(plain, size);
    if (zeros == 0) {
      return plain;
    }
    byte[] out = new byte[plain.length + zeros];
    int at = 0;
    for (int i = 0; i < size; i++) {
      out[at++] = plain[i];
      if (plain[i] == 0) {
        out[at++] = (byte) 0xff;
      }
    }
    return out;
  }

  private static int countZeros(byte[] bytes, int length) {
    int zeros = 0;
    for (int i = 0; i < length; i++) {
      zeros += bytes[i] == 0 ? 1 : 0;
    }
    return zeros;
  }
}
