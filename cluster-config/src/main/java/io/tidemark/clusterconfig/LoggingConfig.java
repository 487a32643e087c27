package io.tidemark.clusterconfig;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Logging settings.
 *
 * @param level the minimum level that is logged
 * @param format JSON or plain text, one line per record
 * @param outputs {@code default}, {@code stdout}, {@code stderr} or file paths
 * @param rotation rotation settings for the file in {@code outputs}; null if rotation is disabled
 * @param audit audit log settings; null if the audit log is disabled
 */
public record LoggingConfig(
    Level level,
    Format format,
    List<String> outputs,
    @Nullable LogRotationConfig rotation,
    @Nullable AuditLogConfig audit) {
  public LoggingConfig {
    outputs = List.copyOf(outputs);
  }

  /** The values of {@code --log-level}, which are lower case on the command line. */
  public enum Level {
    DEBUG,
    INFO,
    WARN,
    ERROR,
    PANIC,
    FATAL
  }

  /** The values of {@code --log-format}. */
  public enum Format {
    JSON,
    CONSOLE
  }
}
