package io.tidemark.clusterconfig.types;

import java.nio.file.Path;
import java.util.regex.Pattern;

/** Keeps out of messages the secrets that turn up in settings not meant for them. Stateless. */
public final class Redaction {
  public static final String MASK = "[redacted]";

  private static final Pattern USER_INFO =
      Pattern.compile("://(?:(?!://)[^\\s@])*+(?:@(?:(?!://)[^\\s@])*+(?=@))*+@");
  private static final Pattern QUERY =
      Pattern.compile("((?:http|unix)s?://(?:(?!://)[^\\s,?#])*+[?#])[^\\s,]+");

  /** A lost line break or quote makes a secret's assignment part of the previous value. */
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?i)(?:passw(?:or)?d|[-_]token|secret)[\"']?\\s*=|passw(?:or)?d[\"']?[:\\s]");

  /** A path nearly always has a dot or a hyphen, or is shorter. */
  private static final Pattern BASE64 =
      Pattern.compile("(?=.*[A-Z])(?=.*\\d|.*=)[A-Za-z0-9+/]{32,}+={0,2}|\\p{XDigit}{32,}+");

  private Redaction() {}

  /** Masks the user info of each URL in the text, and the query and fragment of a member's URL. */
  public static String urls(String text) {
    if (!text.contains("://")) {
      return text;
    }
    String withoutUser = USER_INFO.matcher(text).replaceAll("://" + MASK + "@");
    return QUERY.matcher(withoutUser).replaceAll("$1" + MASK);
  }

  /**
   * Returns whether an invalid value may hold a secret. No part of it can then be shown, because
   * nothing tells where the secret ends.
   */
  public static boolean isSuspect(String value) {
    return value.chars().anyMatch(c -> c == '@' || c == '?' || c == '\n')
        || (value.contains("://") && value.contains("#"))
        || value.contains("PRIVATE KEY-----")
        || ASSIGNMENT.matcher(value).find();
  }

  /**
   * Returns the path of a file that could not be read, or the mask if it may be the key that the
   * file was meant to hold, as text or in Base64.
   */
  public static String path(Path file) {
    String text = file.toString();
    return isSuspect(text) || BASE64.matcher(text).matches() ? MASK : text;
  }

  /** Masks a value in which a lost line break has left the assignment of a secret. */
  public static String setting(String value) {
    return ASSIGNMENT.matcher(value).find() ? MASK : value;
  }

  /** Returns {@code part} of an invalid value, or the mask if the value {@link #isSuspect}. */
  public static String show(String part, String value) {
    return isSuspect(value) ? MASK : part;
  }
}
