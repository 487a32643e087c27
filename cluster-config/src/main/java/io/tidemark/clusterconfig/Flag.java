package io.tidemark.clusterconfig;

import java.util.Locale;
import java.util.Set;

/**
 * One flag of the command line.
 *
 * @param name as spelled on the command line, without dashes
 * @param kind what its value looks like
 * @param defaultValue as one would type it
 * @param support what becomes of a value given by the user
 * @param usage one line of help
 */
record Flag(String name, Kind kind, String defaultValue, Support support, String usage) {
  private static final Set<String> EMPTY_IS_DEFAULT =
      Set.of("auto-compaction-retention", "log-format", "log-level", "metrics", "tls-min-version");

  /** Shapes of values. */
  enum Kind {
    STRING,
    BOOL,
    /** Whole number from 0. */
    UINT,
    /** Whole number of either sign. */
    INT,
    DURATION,
    /** Comma-separated texts. */
    LIST,
    URLS
  }

  /** Whether the value changes anything. */
  enum Support {
    /** Honoured, or carried in the configuration for the part that honours it. */
    SUPPORTED,
    /** Accepted, but has no effect yet: a warning when it is set. */
    NOT_IMPLEMENTED,
    /** Not built, and a member without it would be another than the one asked for: refused. */
    REJECTED,
    /** There is nothing here that it could set: a warning when it is set. */
    IGNORED
  }

  /** Whether etcd reads an empty value as the default. */
  boolean isEmptyTheDefault() {
    return kind == Kind.URLS || EMPTY_IS_DEFAULT.contains(name);
  }

  /** The name of the environment variable. */
  String envVarName() {
    return "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }
}
