package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Stores the incarnation number of a member, which increases with every start. The state machine
 * uses the number to recognize delayed proposal batches from an earlier run.
 */
public final class IncarnationFile {
  private static final String FILE = "incarnation";

  private IncarnationFile() {}

  /**
   * Increments the incarnation number, fsyncs it and returns it. The number is at least the
   * wall-clock time in milliseconds, so that it still increases after the directory was restored
   * from an older copy. Otherwise the clock may stop or jump without harm.
   *
   * @param directory an existing directory
   * @throws IOException if the file cannot be read or written
   */
  public static long increment(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    long last = Files.exists(file) ? read(file) : 0;
    long next = Math.max(last + 1, System.currentTimeMillis());
    DurableFiles.writeAtomically(file, next + "\n");
    return next;
  }

  private static long read(Path file) throws IOException {
    String text = TextFiles.readLines(file).get(0).strip();
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IOException(file + " must contain a number, but contains '" + text + "'", e);
    }
  }
}
