package io.tidemark.server.logging;

import io.tidemark.clusterconfig.LogRotationConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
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
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Rotates a log file using etcd's naming scheme, {@code NAME-TIME.EXT}, and enforces the configured
 * retention. It does not use Logback, which an embedded member may not have. Thread-safe.
 */
public final class LogFileRotator {
  private static final DateTimeFormatter TIMESTAMP_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);
  private static final String GZIP_SUFFIX = ".gz";

  private final Path activeFile;
  private final LogRotationConfig rotation;
  private final Clock clock;
  private final ZoneId zone;
  private final String namePrefix;
  private final String nameSuffix;
  private final Executor cleanupExecutor;
  private final Consumer<IOException> onCleanupFailure;

  /**
   * Creates the rotator of a file.
   *
   * @param cleanupExecutor compresses and deletes rotated files
   */
  public LogFileRotator(
      Path activeFile,
      LogRotationConfig rotation,
      Clock clock,
      Executor cleanupExecutor,
      Consumer<IOException> onCleanupFailure) {
    this.cleanupExecutor = cleanupExecutor;
    this.onCleanupFailure = onCleanupFailure;
    this.activeFile = activeFile.toAbsolutePath();
    this.rotation = rotation;
    this.clock = clock;
    this.zone = rotation.localTime() ? clock.getZone() : ZoneOffset.UTC;
    String name = this.activeFile.getFileName().toString();
    int dot = name.lastIndexOf('.');
    this.namePrefix = (dot < 0 ? name : name.substring(0, dot)) + "-";
    this.nameSuffix = dot < 0 ? "" : name.substring(dot);
  }

  /** Renames the active file, which the caller has closed, and schedules a cleanup. */
  public void rotate() throws IOException {
    Instant now = clock.instant();
    Path target = rotatedPath(now);
    while (Files.exists(target) || Files.exists(compressedPath(target))) {
      now = now.plusMillis(1);
      target = rotatedPath(now);
    }
    Files.move(activeFile, target);
    scheduleCleanup();
  }

  private Path rotatedPath(Instant time) {
    return activeFile.resolveSibling(
        namePrefix + TIMESTAMP_FORMAT.format(time.atZone(zone)) + nameSuffix);
  }

  private static Path compressedPath(Path file) {
    return file.resolveSibling(file.getFileName() + GZIP_SUFFIX);
  }

  /** Schedules the deletion of expired rotated files, and the compression of the others. */
  public void scheduleCleanup() {
    cleanupExecutor.execute(this::cleanUp);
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
        for (RotatedFile rotated : kept) {
          compress(rotated.file);
        }
      }
    } catch (IOException e) {
      onCleanupFailure.accept(e);
    }
  }

  /** Replaces a file with a compressed one that has the same mode. */
  private static void compress(Path file) throws IOException {
    if (file.toString().endsWith(GZIP_SUFFIX)) {
      return;
    }
    Path target = compressedPath(file);
    // An interrupted compression leaves an incomplete file.
    Files.deleteIfExists(target);
    Files.createFile(
        target, PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(file)));
    try (OutputStream plain = Files.newOutputStream(target);
        OutputStream out = new GZIPOutputStream(plain)) {
      Files.copy(file, out);
    }
    Files.delete(file);
  }

  private record RotatedFile(Path file, Instant timestamp) {}

  private List<RotatedFile> listNewestFirst() throws IOException {
    List<RotatedFile> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(activeFile.resolveSibling(""))) {
      files.forEach(file -> {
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
}
