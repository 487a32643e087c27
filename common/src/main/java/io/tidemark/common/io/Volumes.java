package io.tidemark.common.io;

import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the size of a file system. Unlike its free space, other programs do not change that. */
public final class Volumes {
  private Volumes() {}

  /**
   * Returns the size of the file system that holds or will hold a path, or {@link Long#MAX_VALUE}
   * if it reports none. Blocks on disk I/O.
   */
  public static long sizeBytes(Path file) {
    for (Path path = file.toAbsolutePath(); path != null; path = path.getParent()) {
      if (Files.exists(path)) {
        long bytes = path.toFile().getTotalSpace();
        return bytes == 0 ? Long.MAX_VALUE : bytes;
      }
    }
    return Long.MAX_VALUE;
  }
}
