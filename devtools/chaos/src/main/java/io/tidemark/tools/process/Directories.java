package io.tidemark.tools.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Operations on directory trees. */
public final class Directories {
  private Directories() {}

  /**
   * Deletes a directory and its contents.
   *
   * @throws UncheckedIOException if the directory does not exist or cannot be deleted
   */
  public static void deleteRecursively(Path tree) {
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete " + tree, e);
    }
  }
}
