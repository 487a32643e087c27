package io.tidemark.common.io;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * File operations that fsync, so that their effects survive a power failure. All methods block on
 * disk I/O.
 */
public final class DurableFiles {
  private DurableFiles() {}

  /** Replaces a small file atomically and durably, by renaming a temporary file. */
  public static void writeAtomically(Path file, String text) throws IOException {
    writeAtomically(file, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Like {@link #writeAtomically(Path, String)}, for binary content. */
  public static void writeAtomically(Path file, byte[] content) throws IOException {
    Path temp = file.resolveSibling(file.getFileName() + ".new");
    Files.write(temp, content);
    fsyncFile(temp);
    move(temp, file);
  }

  /**
   * Renames a file or directory atomically and durably, replacing a file at the target. The caller
   * must have fsynced its content.
   */
  public static void move(Path source, Path target) throws IOException {
    Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    fsyncDirectory(target.resolveSibling("."));
  }

  /**
   * Creates a directory and its missing parents, and makes the path to it durable. Parents that
   * exist are fsynced too, because their creator may not have done so.
   *
   * @return {@code directory}
   */
  public static Path createDirectories(Path directory) throws IOException {
    Path real = Files.createDirectories(directory).toRealPath();
    Object device = Files.getAttribute(real, "unix:dev");
    for (Path parent = real.getParent();
        parent != null && device.equals(Files.getAttribute(parent, "unix:dev"));
        parent = parent.getParent()) {
      if (Files.isReadable(parent) && Files.isWritable(parent)) {
        fsyncDirectory(parent);
      }
    }
    return directory;
  }

  /** Fsyncs a file's content and metadata. */
  public static void fsyncFile(Path file) throws IOException {
    fsync(file, StandardOpenOption.WRITE);
  }

  /** Fsyncs a directory, which makes the creation, renaming and deletion of its files durable. */
  public static void fsyncDirectory(Path directory) throws IOException {
    fsync(directory, StandardOpenOption.READ);
  }

  private static void fsync(Path path, StandardOpenOption mode) throws IOException {
    try (FileChannel channel = FileChannel.open(path, mode)) {
      channel.force(true);
    }
  }
}
