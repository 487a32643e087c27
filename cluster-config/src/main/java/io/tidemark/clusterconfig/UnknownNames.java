package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.Redaction;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats the name of an unknown flag, variable or key. Where a separator is wrong or missing, as
 * in {@code --root-password:abc}, the name includes a value, which may be a secret. Stateless.
 */
final class UnknownNames {
  private static final Pattern NAME = Pattern.compile("[\\w.-]*");

  /** Matches a secret flag's name if something other than a longer name follows. */
  private static final Pattern SECRET_PREFIX =
      Pattern.compile("(?i).*?(password|token)(?![-_.]|s?$)");

  private UnknownNames() {}

  /** Returns the name, with any value in it masked. */
  static String show(String typed) {
    String name = withoutValue(typed);
    return name.equals(typed) ? name : name + Redaction.MASK;
  }

  /** Returns the flag that was probably meant. */
  static Optional<String> closestFlag(String typed) {
    return Spelling.closest(
        withoutValue(typed), FlagRegistry.INSTANCE.all().stream().map(Flag::name).toList());
  }

  private static String withoutValue(String typed) {
    Matcher start = NAME.matcher(typed);
    String name = start.lookingAt() ? start.group() : "";
    Matcher secret = SECRET_PREFIX.matcher(name);
    return secret.lookingAt() ? secret.group() : name;
  }
}
