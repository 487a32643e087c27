package io.tidemark.clusterconfig;

import java.util.List;

/** The result of parsing and validating the command line, environment and configuration file. */
public sealed interface ConfigResult {

  /** A valid configuration, with warnings that the caller should log. */
  record Valid(MemberConfig config, List<String> warnings) implements ConfigResult {
    public Valid {
      warnings = List.copyOf(warnings);
    }
  }

  /** An invalid configuration. {@code errors} lists every error found and is never empty. */
  record Invalid(List<String> errors, List<String> warnings) implements ConfigResult {
    public Invalid {
      errors = List.copyOf(errors);
      warnings = List.copyOf(warnings);
    }
  }

  /** {@code --help} was given: the caller prints {@code text} and exits. */
  record Help(String text) implements ConfigResult {}

  /** {@code --version} was given: the caller prints the version and exits. */
  record Version() implements ConfigResult {}
}
