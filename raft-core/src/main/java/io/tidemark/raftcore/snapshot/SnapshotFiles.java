package io.tidemark.raftcore.snapshot;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.log.LogPosition;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lists, copies and deletes snapshots on disk. A snapshot is a directory {@code
 * checkpoint-<term>_<index>} that contains a RocksDB checkpoint. One that replaces a snapshot of
 * the same entry has a random suffix, so that a transfer never mixes the files of the two.
 *
 * <p>The MD5 files that Ratis writes next to received files are not part of a snapshot. Methods
 * block on disk I/O.
 */
public final class SnapshotFiles {
  private static final Pattern NAME = Pattern.compile("checkpoint-(\\d+)_(\\d+)(-\\p{XDigit}+)?");
  private static final String MD5_SUFFIX = ".md5";

  private SnapshotFiles() {}

  /** A snapshot on disk. */
  public record SnapshotDir(Path directory, LogPosition position) {}

  static String name(LogPosition position) {
    return "checkpoint-" + position.term() + "_" + position.index();
  }

  /** Returns the snapshots in a directory, newest first. */
  public static List<SnapshotDir> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    List<SnapshotDir> snapshots = new ArrayList<>();
    try (Stream<Path> children = Files.list(directory)) {
      children.forEach(child -> parse(child).ifPresent(snapshots::add));
    }
    snapshots.sort(Comparator.comparingLong((SnapshotDir f) -> f.position().index()).reversed());
    return snapshots;
  }

  private static Optional<SnapshotDir> parse(Path child) {
    Matcher matcher = NAME.matcher(child.getFileName().toString());
    if (!matcher.matches() || !Files.isDirectory(child)) {
      return Optional.empty();
    }
    LogPosition position =
        new LogPosition(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)));
    return Optional.of(new SnapshotDir(child, position));
  }

  /** Returns the files of a snapshot, without Ratis's MD5 files. */
  static List<Path> filesOf(Path snapshot) throws IOException {
    try (Stream<Path> tree = Files.walk(snapshot)) {
      return tree.filter(Files::isRegularFile)
          .filter(f -> !f.getFileName().toString().endsWith(MD5_SUFFIX))
          .sorted()
          .toList();
    }
  }

  /**
   * Copies a snapshot and fsyncs the copy. SST files are immutable and are hard-linked; the other
   * files are copied, because RocksDB modifies them.
   */
  public static void copy(Path snapshot, Path target) throws IOException {
    DurableFiles.createDirectories(target);
    for (Path file : filesOf(snapshot)) {
      Path copy = target.resolve(snapshot.relativize(file).toString());
      Files.createDirectories(copy.getParent());
      if (file.getFileName().toString().endsWith(".sst")) {
        link(file, copy);
      } else {
        Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
      }
      DurableFiles.fsyncFile(copy);
    }
    DurableFiles.fsyncDirectory(target);
  }

  private static void link(Path file, Path copy) throws IOException {
    try {
      Files.createLink(copy, file);
    } catch (UnsupportedOperationException e) {
      Files.copy(file, copy);
    }
  }

  /** Deletes a directory tree, if it exists. */
  public static void delete(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.deleteIfExists(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path dir, IOException e) throws IOException {
            Files.deleteIfExists(dir);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
