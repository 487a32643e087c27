package io.tidemark.ctl.cli;

import com.google.protobuf.ByteString;
import io.tidemark.clusterconfig.types.GoDuration;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Locale;
import java.util.function.Function;

/**
 * Formats and parses values as Go does, so that scripts written for etcdctl keep working.
 * Stateless.
 */
public final class GoFormat {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private GoFormat() {}

  /**
   * Returns the bytes in double quotes with non-printable characters escaped, like Go's {@code %q}.
   */
  public static String quote(ByteString bytes) {
    StringBuilder text = new StringBuilder("\"");
    int offset = 0;
    while (offset < bytes.size()) {
      int length = utf8Length(bytes, offset);
      if (length == 0) {
        text.append(String.format(Locale.ROOT, "\\x%02x", bytes.byteAt(offset) & 0xff));
        offset++;
      } else {
        appendQuoted(text, bytes.substring(offset, offset + length).toStringUtf8().codePointAt(0));
        offset += length;
      }
    }
    return text.append('"').toString();
  }

  public static String quote(String text) {
    return quote(ByteString.copyFromUtf8(text));
  }

  /** Escapes only the characters that a terminal would hide or obey, except for tabs. */
  public static String escapeUnprintable(String text) {
    StringBuilder escaped = new StringBuilder();
    text.codePoints()
        .forEach(codePoint -> {
          if (codePoint == '\t' || isPrintable(codePoint)) {
            escaped.appendCodePoint(codePoint);
          } else {
            appendQuoted(escaped, codePoint);
          }
        });
    return escaped.toString();
  }

  private static void appendQuoted(StringBuilder text, int codePoint) {
    switch (codePoint) {
      case '"' -> text.append("\\\"");
      case '\\' -> text.append("\\\\");
      case 7 -> text.append("\\a");
      case '\b' -> text.append("\\b");
      case '\f' -> text.append("\\f");
      case '\n' -> text.append("\\n");
      case '\r' -> text.append("\\r");
      case '\t' -> text.append("\\t");
      case 11 -> text.append("\\v");
      default -> {
        if (codePoint < ' ' || codePoint == 0x7f) {
          text.append(String.format(Locale.ROOT, "\\x%02x", codePoint));
        } else if (isPrintable(codePoint)) {
          text.appendCodePoint(codePoint);
        } else {
          text.append(
              String.format(Locale.ROOT, codePoint > 0xffff ? "\\U%08x" : "\\u%04x", codePoint));
        }
      }
    }
  }

  private static boolean isPrintable(int codePoint) {
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.PRIVATE_USE,
          Character.UNASSIGNED,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      case Character.SPACE_SEPARATOR -> codePoint == ' ';
      default -> true;
    };
  }

  /** Returns the length of the valid UTF-8 sequence at {@code offset}, or 0 if there is none. */
  private static int utf8Length(ByteString bytes, int offset) {
    int lead = bytes.byteAt(offset) & 0xff;
    int length = lead < 0x80 ? 1 : lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    if (length == 0 || offset + length > bytes.size()) {
      return 0;
    }
    return bytes.substring(offset, offset + length).isValidUtf8() ? length : 0;
  }

  /** Formats bytes as hex escapes, such as {@code \x61\x62}. */
  public static String formatHex(ByteString bytes) {
    return HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray());
  }

  /**
   * Formats a duration like Go's {@code time.Duration}, such as {@code 4.852378ms} or {@code
   * 1m0.5s}.
   */
  public static String formatDuration(Duration duration) {
    long nanos = duration.toNanos();
    if (nanos == 0) {
      return "0s";
    }
    if (nanos < 0) {
      return "-" + formatDuration(duration.negated());
    }
    if (nanos < 1_000) {
      return nanos + "ns";
    }
    if (nanos < 1_000_000) {
      return formatDecimal(nanos, 3) + "µs";
    }
    if (nanos < NANOS_PER_SECOND) {
      return formatDecimal(nanos, 6) + "ms";
    }
    String text = formatDecimal(nanos % (60 * NANOS_PER_SECOND), 9) + "s";
    if (duration.toMinutes() > 0) {
      text = duration.toMinutesPart() + "m" + text;
    }
    return duration.toHours() > 0 ? duration.toHours() + "h" + text : text;
  }

  /**
   * Parses a Go duration such as {@code 5s} or {@code 1m30s}.
   *
   * @param option the option name, for the error message
   * @throws CommandException if {@code text} is not a valid duration
   */
  public static Duration parseDuration(String option, String text) {
    return GoDuration.parse(text)
        .filter(duration -> !duration.isNegative())
        .orElseThrow(() ->
            CommandException.badArguments(
                "invalid argument " + quote(text) + " for \"" + option + "\": not a duration"));
  }

  /**
   * Parses an integer like Go's {@code strconv.ParseInt} or {@code ParseUint}.
   *
   * @param failure turns Go's error message into the exception to throw
   */
  public static long parseInteger(
      String text, int radix, boolean signed, Function<String, CommandException> failure) {
    try {
      return signed ? Long.parseLong(text, radix) : Long.parseUnsignedLong(text, radix);
    } catch (NumberFormatException e) {
      boolean digits = text.matches(radix == 16 ? "\\p{XDigit}+" : "\\d+");
      throw failure.apply(
          "strconv.Parse%s: parsing %s: %s"
              .formatted(
                  signed ? "Int" : "Uint",
                  quote(text),
                  digits ? "value out of range" : "invalid syntax"));
    }
  }

  private static String formatDecimal(long value, int scale) {
    return value == 0 ? "0" : BigDecimal.valueOf(value, scale).stripTrailingZeros().toPlainString();
  }

  /** Formats a size in SI units, such as {@code 25 kB} or {@code 1.6 MB}. */
  public static String formatSize(long bytes) {
    if (bytes < 10) {
      return bytes + " B";
    }
    String[] units = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
    int exponent = (int) Math.floor(Math.log10((double) bytes) / 3);
    double value = Math.floor((double) bytes / Math.pow(1000, exponent) * 10 + 0.5) / 10;
    // Rounds half to even, as Go does.
    return String.format(
        Locale.ROOT,
        value < 10 ? "%.1f %s" : "%.0f %s",
        value < 10 ? value : Math.rint(value),
        units[exponent]);
  }
}
