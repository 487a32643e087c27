package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.model.BackupConfig;
import io.tidemark.clusterconfig.model.RestoreConfig;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.clusterconfig.types.GoInteger;
import java.math.BigInteger;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code --backup-*} and {@code --restore-*} flags. Records errors in the flag values.
 */
final class ArchiveConfigReader {
  private ArchiveConfigReader() {}

  /** Reads a flag whose value is {@code auto} or a number of revisions. */
  static RevisionBump revisionBump(FlagValues flags, String name) {
    String text = flags.string(name);
    if (text.equals("auto")) {
      return new RevisionBump.Auto();
    }
    BigInteger amount = GoInteger.parse(text).orElse(BigInteger.ONE.negate());
    if (amount.signum() < 0 || amount.compareTo(BigInteger.valueOf(RevisionBump.MAX_AMOUNT)) > 0) {
      flags.addInvalidValue(
          name, "give auto, or a whole number from 0 to " + RevisionBump.MAX_AMOUNT);
      return RevisionBump.NONE;
    }
    return new RevisionBump.Amount(amount.longValue());
  }

  /** Returns null if the continuous backup is disabled. */
  static @Nullable BackupConfig backup(FlagValues flags) {
    DependentFlags.BACKUP.rejectUnused(flags);
    if (!DependentFlags.BACKUP.isEnabled(flags)) {
      return null;
    }
    return new BackupConfig(
        url(flags, "backup-url"),
        keyFile(flags, "backup-key-file"),
        flags.durationOrDefault("backup-interval"),
        flags.durationOrDefault("backup-snapshot-interval"),
        flags.durationOrDefault("backup-retention"));
  }

  /** Returns null if a new cluster starts empty. */
  static @Nullable RestoreConfig restore(FlagValues flags) {
    DependentFlags.RESTORE.rejectUnused(flags);
    if (!DependentFlags.RESTORE.isEnabled(flags)) {
      return null;
    }
    String timeline = flags.string("restore-timeline");
    return new RestoreConfig(
        url(flags, "restore-url"),
        keyFile(flags, "restore-key-file"),
        timeline.isEmpty() ? null : timeline,
        flags.longInRange("restore-to-revision", 0, Long.MAX_VALUE),
        revisionBump(flags, "restore-bump-revision"));
  }

  /** Checks the syntax here, because the exception of {@link URI} repeats any credentials. */
  private static String url(FlagValues flags, String name) {
    String location = flags.string(name);
    if (location.contains("://")) {
      try {
        var unused = new URI(location);
      } catch (URISyntaxException e) {
        flags.addInvalidValue(
            name, e.getReason() + "; use a directory or s3://BUCKET/PREFIX, without credentials");
      }
    }
    return location;
  }

  /**
   * Rejects a base64 key in place of its path, which the error about the missing file would log.
   */
  private static @Nullable Path keyFile(FlagValues flags, String name) {
    Path file = flags.path(name);
    if (file != null
        && flags.string(name).matches("(?s)\\s*[A-Za-z0-9+/]{43}=.*")
        && !Files.exists(file)) {
      flags.addInvalidValue(name, "this is a key; save it in a file, and give the file's path");
    }
    return file;
  }
}
