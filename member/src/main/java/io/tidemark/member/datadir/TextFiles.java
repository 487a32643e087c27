package io.tidemark.member.datadir;

import io.tidemark.raftcore.CorruptDataException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads the small text files of a data directory, each of which ends with a line feed. */
final class TextFiles {
  private TextFiles() {}

  /**
   * Returns the lines of a file; there is at least one.
   *
   * @throws IOException if the file is missing or truncated; the message includes the remedy
   */
  static List<String> readLines(Path file) throws IOException {
    // Use notExists: !exists is also true for a file that is merely inaccessible.
    String text = Files.notExists(file) ? "" : Files.readString(file);
    if (!text.endsWith("\n")) {
      throw RecoveryAdvice.openFailure(
          "the member's metadata",
          file,
          new CorruptDataException("the file is missing or truncated"));
    }
    return text.lines().toList();
  }
}
