package io.tidemark.clusterconfig;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Audit log settings.
 *
 * @param output {@code stdout}, {@code stderr} or a file path
 * @param level which calls are recorded
 * @param rotation applies if the output is a regular file
 */
public record AuditLogConfig(String output, Level level, LogRotationConfig rotation) {
  /** The values of {@code --audit-log-level}, which are lower case on the command line. */
  public enum Level {
    /** Changes, logins, snapshots and every denied call. */
    WRITES,
    /** Reads and watch creations as well. */
    ALL
  }

  /**
   * Returns the settings, or null if the audit log is disabled or the flags are invalid. Records
   * errors in {@code flags}.
   */
  static @Nullable AuditLogConfig read(FlagValues flags, List<String> logOutputs) {
    Level level = flags.enumValue("audit-log-level", Level.class);
    if (flags.path("audit-log-path") == null) {
      return null;
    }
    String output = flags.string("audit-log-path");
    if (!output.equals("stdout") && !output.equals("stderr") && logOutputs.contains(output)) {
      flags.addError("--audit-log-path is also in --log-outputs; give each log its own file");
    }
    try {
      return new AuditLogConfig(
          output,
          level,
          LogRotationConfig.parse(
              flags.string("audit-log-rotation-config-json"),
              problem -> flags.addInvalidValue("audit-log-rotation-config-json", problem)));
    } catch (IllegalArgumentException e) {
      flags.addInvalidValue("audit-log-rotation-config-json", String.valueOf(e.getMessage()));
      return null;
    }
  }
}
