package io.tidemark.clusterconfig.types;

import java.util.Optional;

/** Parses booleans like Go's {@code strconv.ParseBool}, as etcd's flags do. Stateless. */
public final class GoBool {
  private GoBool() {}

  /** Returns the value, or empty if Go would reject the text. */
  public static Optional<Boolean> parse(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> Optional.of(true);
      case "0", "f", "F", "false", "FALSE", "False" -> Optional.of(false);
      default -> Optional.empty();
    };
  }
}
