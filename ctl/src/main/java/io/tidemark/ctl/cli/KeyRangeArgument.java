package io.tidemark.ctl.cli;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;

/** Builds key ranges from arguments and formats them, as etcdctl does. Stateless. */
public final class KeyRangeArgument {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private KeyRangeArgument() {}

  /**
   * Builds a range by etcdctl's rules: {@code [key, end)}, all keys with a prefix, or all keys
   * greater than or equal to {@code key}.
   *
   * @throws CommandException if the arguments conflict
   */
  public static KeyRange of(String key, String end, boolean prefix, boolean fromKey) {
    if (prefix && fromKey) {
      throw CommandException.badArguments(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (!end.isEmpty() && (prefix || fromKey)) {
      throw CommandException.badArguments(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    ByteString first = ArgumentBytes.encode(key);
    if (!prefix && !fromKey) {
      return new KeyRange(first, ArgumentBytes.encode(end));
    }
    if (first.isEmpty()) {
      return KeyRange.from(ZERO);
    }
    return fromKey ? KeyRange.from(first) : KeyRange.prefix(first);
  }

  /** Formats the range of a permission for {@code role get}. */
  public static String formatPermission(ByteString key, ByteString end) {
    boolean prefix = !key.isEmpty() && KeyRange.prefix(key).rangeEnd().equals(end);
    return format(key, end) + (prefix ? " (prefix " + Escapes.field(key) + ")" : "");
  }

  /** Formats a single key as text and a range in interval notation. */
  public static String format(ByteString key, ByteString end) {
    String first = Escapes.field(key);
    if (end.isEmpty()) {
      return first;
    }
    return "[" + first + ", " + (end.equals(ZERO) ? "<open ended>" : Escapes.field(end) + ")");
  }
}
