package io.tidemark.ctl.command.snapshot;

import io.tidemark.ctl.cli.GoFormat;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * A single-line progress bar for a download. Prints nothing unless standard error is a terminal.
 */
final class ProgressBar {
  private static final int WIDTH = 30;
  private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");

  private final PrintStream out;
  private final boolean visible;
  private long transferredBytes;
  private int shownPercent = -1;

  ProgressBar(PrintStream out, boolean visible) {
    this.out = out;
    this.visible = visible;
  }

  static ProgressBar create(PrintStream out) {
    return new ProgressBar(out, isTerminal());
  }

  private static boolean isTerminal() {
    try {
      String target = Files.readSymbolicLink(STANDARD_ERROR).toString();
      return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty");
    } catch (IOException | InvalidPathException | UnsupportedOperationException e) {
      return false;
    }
  }

  /**
   * Records that {@code bytes} more bytes have arrived and {@code remaining} bytes are outstanding.
   */
  void advance(long bytes, long remaining) {
    transferredBytes += bytes;
    long total = transferredBytes + remaining;
    int percent = total == 0 ? 100 : (int) (transferredBytes * 100.0 / total);
    if (!visible || percent == shownPercent) {
      return;
    }
    shownPercent = percent;
    int filled = percent * WIDTH / 100;
    out.printf(
        "\r[%s%s] %3d %%  %s of %s ",
        "#".repeat(filled),
        "-".repeat(WIDTH - filled),
        percent,
        GoFormat.formatSize(transferredBytes),
        GoFormat.formatSize(total));
    out.flush();
  }

  /** Ends the progress line with a newline. */
  void finish() {
    if (visible) {
      out.println();
    }
  }
}
