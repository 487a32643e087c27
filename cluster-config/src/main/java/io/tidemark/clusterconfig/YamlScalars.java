package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoInteger;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Converts a scalar of the configuration file to the syntax of its flag. The flag's type decides,
 * not the scalar's form: {@code 010} is 8 for a count, and the text "010" for a name. Numbers and
 * booleans are those of go-yaml v2, which etcd uses.
 */
final class YamlScalars {
  private static final Pattern TRUE = Pattern.compile("(?i)y|yes|on|true");
  private static final Pattern FALSE = Pattern.compile("(?i)n|no|off|false");
  private static final Pattern FLOAT =
      Pattern.compile("[-+]?(\\.\\d+|\\d+(\\.\\d*)?)([eE][-+]?\\d+)?");

  private YamlScalars() {}

  /**
   * Returns the flag's value. Text that is not of the flag's type is returned unchanged.
   *
   * @param plain whether the scalar has no quotes, without which it cannot be a YAML number
   */
  static String toFlagValue(Flag flag, String text, boolean plain) {
    Optional<String> number = plain ? integer(text).map(BigInteger::toString) : Optional.empty();
    if (flag.name().equals("auto-compaction-retention")) {
      // This text may hold a number, in which a leading zero does not mean octal.
      return text.matches("\\+?\\d+") ? text : number.orElse(text);
    }
    return switch (flag.kind()) {
      case TEXT, URLS -> text;
      case INTEGER -> number.orElse(text);
      case DURATION -> number.map(nanos -> nanos + "ns").orElse(text);
      case BOOL -> bool(text);
    };
  }

  private static String bool(String text) {
    if (TRUE.matcher(text).matches()) {
      return "true";
    }
    return FALSE.matcher(text).matches() ? "false" : text;
  }

  private static Optional<BigInteger> integer(String text) {
    String digits = text.startsWith("_") ? text : text.replace("_", "");
    return GoInteger.parse(digits).or(() -> wholeFloat(digits));
  }

  /** Helm renders large integers as 8.589934592e+09. */
  private static Optional<BigInteger> wholeFloat(String text) {
    if (!FLOAT.matcher(text).matches()) {
      return Optional.empty();
    }
    double value = Double.parseDouble(text);
    return Double.isFinite(value) && value == Math.rint(value)
        ? Optional.of(BigDecimal.valueOf(value).toBigInteger())
        : Optional.empty();
  }
}
