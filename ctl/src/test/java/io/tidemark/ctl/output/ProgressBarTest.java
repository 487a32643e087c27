package io.tidemark.ctl.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.ctl.cli.GoFormat;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class ProgressBarTest {
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  private ProgressBar bar(boolean visible) {
    return new ProgressBar(
        new TextOutput(new PrintStream(output, true, StandardCharsets.UTF_8), visible),
        GoFormat::formatSize);
  }

  private String output() {
    return output.toString(StandardCharsets.UTF_8);
  }

  @Test
  void redrawsOnEachPercentAndEndsWithNewline() {
    ProgressBar bar = bar(true);
    bar.advance(1_000_000, 3_000_000);
    bar.advance(1_000, 2_999_000); // still 25%, so no redraw
    bar.advance(2_999_000, 0);
    bar.finish();
    assertEquals(
        String.join(
            "",
            "\r[#######-----------------------]  25 %  1.0 MB of 4.0 MB ",
            "\r[##############################] 100 %  4.0 MB of 4.0 MB ",
            String.format(Locale.ROOT, "%n")),
        output());
  }

  @Test
  void emptyTransferShowsComplete() {
    ProgressBar bar = bar(true);
    bar.advance(0, 0);
    assertEquals("\r[##############################] 100 %  0 B of 0 B ", output());
  }

  @Test
  void printsNothingWithoutTerminal() {
    ProgressBar bar = bar(false);
    bar.advance(1_000_000, 3_000_000);
    bar.advance(3_000_000, 0);
    bar.finish();
    assertEquals("", output());
  }
}
