package io.tidemark.ctl.cli;

import com.google.protobuf.ByteString;

/**
 * A key or a range of keys as the wire knows it.
 *
 * @param key first key
 * @param end key after the last one; empty for a single key, one zero byte for no end
 */
public record KeyRangeArgument(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  /** By etcdctl's rules: {@code [key, end)}, all keys with a prefix, or all keys from one on. */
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

  /** As {@code role get} shows a permission. */
  public static String formatPermission(ByteString key, ByteString end) {
    boolean prefix = !key.isEmpty() && prefixEnd(key).equals(end);
    return format(key, end) + (prefix ? " (prefix " + key.toStringUtf8() + ")" : "");
  }

  /** A single key as it is, a range in brackets. */
  public static String format(ByteString key, ByteString end) {
    String first = key.toStringUtf8();
    if (end.isEmpty()) {
      return first;
    }
    return "[" + first + ", " + (end.equals(ZERO) ? "<open ended>" : end.toStringUtf8() + ")");
  }

  /** The smallest key above all keys with the prefix. */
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
