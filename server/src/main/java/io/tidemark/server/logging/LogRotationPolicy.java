package io.tidemark.server.logging;

import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.helper.CompressionMode;
import ch.qos.logback.core.rolling.helper.Compressor;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.tidemark.clusterconfig.LogRotationConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rotates a log file using etcd's naming scheme, {@code NAME-TIME.EXT}, and enforces the configured
 * retention. Logback's own policies cannot keep more than twenty size-based backups unless they
 * also rotate daily. Compression and deletion run on Logback's executor.
 */
final class LogRotationPolicy extends ContextAwareBase implements RollingPolicy {
  private static final DateTimeFormatter TIMESTAMP_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);
  private static final String GZIP_SUFFIX = ".gz";

  private final Path activeFile;
  private final LogRotationConfig rotation;
  private final Clock clock;
  private final ZoneId zone;
  private final String namePrefix;
  private final String nameSuffix;
  private volatile boolean started;

  LogRotationPolicy(Path activeFile, LogRotationConfig rotation, Clock clock) {
    this.activeFile = activeFile.toAbsolutePath();
    this.rotation = rotation;
    this.clock = clock;
    this.zone = rotation.localTime() ? clock.getZone() : ZoneOffset.UTC;
    String name = this.activeFile.getFileName().toString();
    int dot = name.lastIndexOf('.');
    this.namePrefix = (dot < 0 ? name : name.substring(0, dot)) + "-";
    this.nameSuffix = dot < 0 ? "" : name.substring(dot);
  }

  /**
   * Also schedules a cleanup, because backups left by an earlier process may have expired since.
   */
  @Override
  public void start() {
    started = true;
    scheduleCleanup();
  }

  @Override
  public void stop() {
    started = false;
  }

  @Override
  public boolean isStarted() {
    return started;
  }

  @Override
  public void rollover() throws RolloverFailure {
    Instant now = clock.instant();
    Path target = rotatedPath(now);
    while (Files.exists(target) || Files.exists(compressedPath(target))) {
      now = now.plusMillis(1);
      target = rotatedPath(now);
    }
    try {
      Files.move(activeFile, target);
    } catch (IOException e) {
      throw new RolloverFailure("failed to rename " + activeFile, e);
    }
    scheduleCleanup();
  }

  private Path rotatedPath(Instant time) {
    return activeFile.resolveSibling(
        namePrefix + TIMESTAMP_FORMAT.format(time.atZone(zone)) + nameSuffix);
  }

  private static Path compressedPath(Path file) {
    return file.resolveSibling(file.getFileName() + GZIP_SUFFIX);
  }

  private void scheduleCleanup() {
    getContext().getExecutorService().execute(this::cleanUp);
  }

  private synchronized void cleanUp() {
    try {
      List<RotatedFile> kept = new ArrayList<>();
      Instant cutoff = clock.instant().minus(Duration.ofDays(rotation.maxAgeDays()));
      for (RotatedFile rotated : listNewestFirst()) {
        boolean tooMany = rotation.maxBackups() > 0 && kept.size() >= rotation.maxBackups();
        if (tooMany || (rotation.maxAgeDays() > 0 && rotated.timestamp.isBefore(cutoff))) {
          Files.deleteIfExists(rotated.file);
        } else {
          kept.add(rotated);
        }
      }
      if (rotation.compress()) {
        kept.forEach(this::compress);
      }
    } catch (IOException e) {
      addWarn("failed to clean up rotated files of " + activeFile, e);
    }
  }

  private void compress(RotatedFile rotated) {
    String name = rotated.file.toString();
    if (!name.endsWith(GZIP_SUFFIX)) {
      Compressor compressor = new Compressor(CompressionMode.GZ);
      compressor.setContext(getContext());
      compressor.compress(name, name + GZIP_SUFFIX, "");
    }
  }

  private record RotatedFile(Path file, Instant timestamp) {}

  private List<RotatedFile> listNewestFirst() throws IOException {
    List<RotatedFile> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(activeFile.resolveSibling(""))) {
      files.forEach(
          file -> {
            Instant time = parseTimestamp(file.getFileName().toString());
            if (time != null) {
              all.add(new RotatedFile(file, time));
            }
          });
    }
    all.sort(Comparator.comparing(RotatedFile::timestamp).reversed());
    return all;
  }

  /**
   * Returns the rotation time encoded in a file name, or null if the file is not a backup of this
   * log.
   */
  private @Nullable Instant parseTimestamp(String name) {
    String plain =
        name.endsWith(GZIP_SUFFIX) ? name.substring(0, name.length() - GZIP_SUFFIX.length()) : name;
    if (!plain.startsWith(namePrefix)
        || !plain.endsWith(nameSuffix)
        || plain.length() < namePrefix.length() + nameSuffix.length()) {
      return null;
    }
    try {
      String text = plain.substring(namePrefix.length(), plain.length() - nameSuffix.length());
      return LocalDateTime.parse(text, TIMESTAMP_FORMAT).atZone(zone).toInstant();
    } catch (DateTimeParseException unrelatedFile) {
      return null;
    }
  }

  @Override
  public String getActiveFileName() {
    return activeFile.toString();
  }

  /** Disables Logback's compression, because this policy compresses backups itself. */
  @Override
  public CompressionMode getCompressionMode() {
    return CompressionMode.NONE;
  }

  @Override
  public void setParent(FileAppender<?> appender) {}
}
