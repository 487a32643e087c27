package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.clusterconfig.model.RestoreConfig;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code --backup-*} and {@code --restore-*} flags. Records errors in the flag values.
 */
final class ArchiveConfigReader {
  private ArchiveConfigReader() {}

  /** Returns null if the continuous backup is disabled. */
  static @Nullable BackupConfig backup(FlagValues flags) {
    BackupConfig config =
        new BackupConfig(
            flags.string("backup-url"),
            flags.path("backup-key-file"),
            flags.durationOrDefault("backup-interval"),
            flags.durationOrDefault("backup-snapshot-interval"),
            flags.durationOrDefault("backup-retention"));
    return isEnabled(
            flags,
            "backup-url",
            "backup-key-file",
            "backup-interval",
            "backup-snapshot-interval",
            "backup-retention")
        ? config
        : null;
  }

  /** Returns null if a new cluster starts empty. */
  static @Nullable RestoreConfig restore(FlagValues flags) {
    RestoreConfig config =
        new RestoreConfig(
            flags.string("restore-url"),
            flags.path("restore-key-file"),
            flags.string("restore-timeline"),
            flags.longInRange("restore-to-revision", 0, Long.MAX_VALUE));
    if (!isEnabled(
        flags, "restore-url", "restore-key-file", "restore-timeline", "restore-to-revision")) {
      return null;
    }
    if (config.timeline().isEmpty() || config.revision() == 0) {
      // Each member restores by itself, and Raft would not notice if "the latest" meant different
      // data to them.
      flags.addError(
          "--restore-url requires --restore-timeline and --restore-to-revision; `tidemarkctl backup list` prints both");
    }
    return config;
  }

  private static boolean isEnabled(FlagValues flags, String urlFlag, String... dependentFlags) {
    boolean enabled = !flags.string(urlFlag).isEmpty();
    for (String flag : dependentFlags) {
      if (!enabled && flags.differsFromDefault(flag)) {
        flags.addError("--" + flag + " requires --" + urlFlag);
      }
    }
    return enabled;
  }
}
