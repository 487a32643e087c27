package io.tidemark.clusterconfig;

import java.util.Locale;
import java.util.Set;

/**
 * The definition of one command-line flag.
 *
 * @param name the flag name without leading dashes
 * @param kind the type of the value
 * @param defaultValue the default, in command-line syntax
 * @param support what happens when the user sets the flag
 * @param usage the description printed by {@code --help}
 */
record Flag(String name, Kind kind, String defaultValue, Support support, String usage) {
  private static final Set<String> EMPTY_IS_DEFAULT =
      Set.of("auto-compaction-retention", "log-format", "log-level", "metrics", "tls-min-version");

  /** The flags that hold a secret, or whose value may be mistaken for the place of one. */
  private static final Set<String> SECRET =
      Set.of(
          "root-password",
          "root-password-file",
          "discovery-password",
          "standby-password",
          "standby-password-file",
          "discovery-token",
          "initial-cluster-token",
          "auth-token",
          "backup-url",
          "backup-key-file",
          "restore-url",
          "restore-key-file");

  /**
   * The types whose syntax differs on the command line or in the configuration file. The accessor
   * of {@link FlagValues} that reads a flag decides how its text is parsed.
   */
  enum Kind {
    /** A string or a comma-separated list. */
    TEXT,
    INTEGER,
    BOOL,
    DURATION,
    URLS
  }

  /** The level of support for an etcd flag. */
  enum Support {
    /** The flag takes effect. */
    SUPPORTED,
    /** The flag does not apply to Tidemark. Setting it causes a warning. */
    IGNORED
  }

  /** Returns whether etcd treats an empty value as the default. */
  boolean isEmptyTheDefault() {
    return kind == Kind.URLS || EMPTY_IS_DEFAULT.contains(name);
  }

  /** Returns whether messages must omit the flag's value. */
  boolean isSecret() {
    return SECRET.contains(name);
  }

  String envVarName() {
    return "ETCD_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }
}
