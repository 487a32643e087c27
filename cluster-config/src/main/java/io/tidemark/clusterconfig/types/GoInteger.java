package io.tidemark.clusterconfig.types;

import java.math.BigInteger;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses integers like Go's {@code strconv.ParseInt} with base 0, as etcd does. Stateless. */
public final class GoInteger {
  /** Matches a lower-case Go integer literal. The groups are sign, base prefix and digits. */
  private static final Pattern LITERAL = Pattern.compile("([+-]?)(0x|0b|0o|0|)((?:_?[0-9a-f])+)");

  private GoInteger() {}

  /** Returns the value, of any size, or empty if Go would reject the syntax. */
  public static Optional<BigInteger> parse(String text) {
    Matcher literal = LITERAL.matcher(text.toLowerCase(Locale.ROOT));
    if (!literal.matches()) {
      return Optional.empty();
    }
    int radix =
        switch (literal.group(2)) {
          case "0x" -> 16;
          case "0o", "0" -> 8;
          case "0b" -> 2;
          default -> 10;
        };
    try {
      return Optional.of(
          new BigInteger(literal.group(1) + literal.group(3).replace("_", ""), radix));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
