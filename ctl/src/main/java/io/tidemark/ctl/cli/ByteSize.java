package io.tidemark.ctl.cli;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Sizes in bytes as people write them, such as {@code 400MiB}, {@code 2Gi} or {@code 1.5 GB}. */
public final class ByteSize {
  private static final String PREFIXES = "KMGTPE";
  private static final Pattern SIZE =
      Pattern.compile("(\\d+(?:\\.\\d+)?) ?(?:([" + PREFIXES + "])(I?))?B?");

  private ByteSize() {}

  /**
   * Parses a size, and rounds it down to whole bytes.
   *
   * @throws CommandException if the text is not a size; the message names the option
   */
  public static long parse(String option, String text) {
    Matcher size = SIZE.matcher(text.strip().toUpperCase(Locale.ROOT));
    if (size.matches()) {
      int power = size.group(2) == null ? 0 : PREFIXES.indexOf(size.group(2)) + 1;
      BigDecimal unit = BigDecimal.valueOf("I".equals(size.group(3)) ? 1024 : 1000).pow(power);
      BigInteger bytes = new BigDecimal(size.group(1)).multiply(unit).toBigInteger();
      if (bytes.bitLength() < Long.SIZE) {
        return bytes.longValueExact();
      }
    }
    throw CommandException.badArguments(
        "invalid argument %s for \"%s\": give a size such as 400MiB or 2GB"
            .formatted(GoFormat.quote(text), option));
  }

  /** Formats a size in binary units with at most one decimal, such as {@code 400 MiB}. */
  public static String format(long bytes) {
    int power = bytes < 1024 ? 0 : (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
    BigDecimal value =
        BigDecimal.valueOf(bytes)
            .divide(BigDecimal.valueOf(1L << (10 * power)), 1, RoundingMode.HALF_UP);
    return value.stripTrailingZeros().toPlainString()
        + (power == 0 ? " B" : " " + PREFIXES.charAt(power - 1) + "iB");
  }
}
