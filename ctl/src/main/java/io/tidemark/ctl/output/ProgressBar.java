package io.tidemark.ctl.output;

import java.util.function.LongFunction;

/**
 * A single-line progress bar for a download, a restore or a scan. Prints nothing unless its stream
 * is a terminal.
 */
public final class ProgressBar {
  private static final int WIDTH = 30;

  private final TextOutput out;
  private final LongFunction<String> format;
  private long done;
  private int shownPercent = -1;

  /** Creates a bar that shows its amounts with {@code format}. */
  public ProgressBar(TextOutput out, LongFunction<String> format) {
    this.format = format;
    this.out = out;
  }

  /** Records that a further {@code amount} is done, and that {@code remaining} is left. */
  public void advance(long amount, long remaining) {
    done += amount;
    long total = done + remaining;
    int percent = total == 0 ? 100 : (int) (done * 100.0 / total);
    if (!out.isTerminal() || percent == shownPercent) {
      return;
    }
    shownPercent = percent;
    int filled = percent * WIDTH / 100;
    out.raw()
        .printf(
            "\r[%s%s] %3d %%  %s of %s ",
            "#".repeat(filled),
            "-".repeat(WIDTH - filled),
            percent,
            format.apply(done),
            format.apply(total));
    out.flush();
  }

  /** Records that {@code amount} of {@code total} is done. */
  public void advanceTo(long amount, long total) {
    advance(amount - done, total - amount);
  }

  /** Ends the progress line, if there is one, with a newline. */
  public void finish() {
    if (shownPercent >= 0) {
      shownPercent = -1;
      out.println();
    }
  }
}
