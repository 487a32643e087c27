package io.tidemark.ctl.cli;

import com.google.protobuf.ByteString;

/**
 * A key or key range in the representation of the etcd API.
 *
 * @param key the first key
 * @param end the exclusive range end; empty for a single key, a zero byte for an unbounded range
 */
public record KeyRangeArgument(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  /**
   * Builds a range by etcdctl's rules: {@code [key, end)}, all keys with a prefix, or all keys
   * greater than or equal to {@code key}.
   *
   * @throws CommandException if the arguments conflict
   */
  public static KeyRangeArgument of(String key, String end, boolean prefix, boolean fromKey) {
    if (prefix && fromKey) {
      throw CommandException.badArguments(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (!end.isEmpty() && (prefix || fromKey)) {
      throw CommandException.badArguments(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    ByteString first = ByteString.copyFromUtf8(key);
    if (!prefix && !fromKey) {
      return new KeyRangeArgument(first, ByteString.copyFromUtf8(end));
    }
    if (first.isEmpty()) {
      return new KeyRangeArgument(ZERO, ZERO);
    }
    return new KeyRangeArgument(first, fromKey ? ZERO : prefixEnd(first));
  }

  /** Formats the range of a permission for {@code role get}. */
  public static String formatPermission(ByteString key, ByteString end) {
    boolean prefix = !key.isEmpty() && prefixEnd(key).equals(end);
    return format(key, end) + (prefix ? " (prefix " + key.toStringUtf8() + ")" : "");
  }

  /** Formats a single key unchanged and a range in interval notation. */
  public static String format(ByteString key, ByteString end) {
    String first = key.toStringUtf8();
    if (end.isEmpty()) {
      return first;
    }
    return "[" + first + ", " + (end.equals(ZERO) ? "<open ended>" : end.toStringUtf8() + ")");
  }

  /**
   * Returns the smallest key greater than all keys with the prefix, or a zero byte if there is
   * none.
   */
  public static ByteString prefixEnd(ByteString prefix) {
    byte[] bytes = prefix.toByteArray();
    for (int i = bytes.length - 1; i >= 0; i--) {
      if (bytes[i] != (byte) 0xff) {
        bytes[i]++;
        return ByteString.copyFrom(bytes, 0, i + 1);
      }
    }
    return ZERO;
  }
}
