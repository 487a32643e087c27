package io.tidemark.ctl.output;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.function.LongFunction;

/**
 * A single-line progress bar for a download or a scan. Prints nothing unless standard error is a
 * terminal.
 */
public final class ProgressBar {
  private static final int WIDTH = 30;
  private static final Path STANDARD_ERROR = Path.of("/proc/self/fd/2");

  private final PrintStream out;
  private final boolean visible;
  private final LongFunction<String> format;
  private long done;
  private int shownPercent = -1;

  ProgressBar(PrintStream out, boolean visible, LongFunction<String> format) {
    this.format = format;
    this.out = out;
    this.visible = visible;
  }

  /** Creates a bar that shows its amounts with {@code format}. */
  public static ProgressBar create(PrintStream out, LongFunction<String> format) {
    return new ProgressBar(out, isTerminal(), format);
  }

  private static boolean isTerminal() {
    try {
      String target = Files.readSymbolicLink(STANDARD_ERROR).toString();
      return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty");
    } catch (IOException | InvalidPathException | UnsupportedOperationException e) {
      return false;
    }
  }

  /** Records that a further {@code amount} is done, and that {@code remaining} is left. */
  public void advance(long amount, long remaining) {
    done += amount;
    long total = done + remaining;
    int percent = total == 0 ? 100 : (int) (done * 100.0 / total);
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
        format.apply(done),
        format.apply(total));
    out.flush();
  }

  /** Ends the progress line with a newline. */
  public void finish() {
    if (visible) {
      out.println();
    }
  }
}
