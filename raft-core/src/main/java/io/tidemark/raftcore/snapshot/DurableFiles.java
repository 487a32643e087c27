package io.tidemark.raftcore.snapshot;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** What has to be on disk when a call returns, whenever the power fails. Blocks on the disk. */
public final class DurableFiles {
  private DurableFiles() {}

  /** Replaces a small file, which is there as a whole or not at all. */
  public static void writeAtomically(Path file, String text) throws IOException {
    Path temp = file.resolveSibling(file.getFileName() + ".new");
    Files.writeString(temp, text, StandardCharsets.UTF_8);
    fsyncFile(temp);
    Files.move(temp, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    fsyncDirectory(file.resolveSibling("."));
  }

  /** Makes a file's content durable. */
  public static void fsyncFile(Path file) throws IOException {
    fsync(file, StandardOpenOption.WRITE);
  }

  /** Makes a directory's entries durable. */
  public static void fsyncDirectory(Path directory) throws IOException {
    fsync(directory, StandardOpenOption.READ);
  }

  private static void fsync(Path path, StandardOpenOption mode) throws IOException {
    try (FileChannel channel = FileChannel.open(path, mode)) {
      channel.force(true);
    }
  }
}
