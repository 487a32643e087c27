package io.tidemark.ctl.output;

import com.google.protobuf.ByteString;
import io.tidemark.ctl.cli.Escapes;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Standard output or standard error, on which names and stored data cannot act on a terminal.
 * Everything that is printed passes through {@link Escapes}. {@code print} keeps line feeds and
 * tabs, so it is for layout. {@code println} prints exactly one line, and a string argument of
 * {@code printf} stays within its line.
 */
public final class TextOutput extends PrintStream {
  private final PrintStream target;
  private final boolean terminal;

  public TextOutput(PrintStream target, boolean terminal) {
    super(new EscapingStream(target), false, StandardCharsets.UTF_8);
    this.target = target;
    this.terminal = terminal;
  }

  public boolean isTerminal() {
    return terminal;
  }

  /**
   * Returns the stream without escaping. It is for the program's own control sequences, and for
   * stored bytes if this is not a terminal.
   */
  public PrintStream raw() {
    return target;
  }

  @Override
  public void println(@Nullable String line) {
    print(Escapes.field(String.valueOf(line)) + "\n");
  }

  /** Ignores the default locale, because scripts read the numbers. */
  @Override
  public PrintStream format(String format, Object... args) {
    Object[] fields =
        Arrays.stream(args)
            .map(arg -> arg instanceof Number ? arg : Escapes.field(String.valueOf(arg)))
            .toArray();
    print(String.format(Locale.ROOT, format, fields));
    return this;
  }

  @Override
  public boolean checkError() {
    return target.checkError();
  }

  /** {@link PrintStream} writes whole characters. The bytes of a split one would be escaped. */
  private static final class EscapingStream extends OutputStream {
    private final PrintStream target;

    EscapingStream(PrintStream target) {
      this.target = target;
    }

    @Override
    public void write(int b) {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      if (Escapes.isPlainAscii(bytes, offset, length)) {
        target.write(bytes, offset, length);
        return;
      }
      String text = Escapes.lines(ByteString.copyFrom(bytes, offset, length));
      target.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void flush() {
      target.flush();
    }
  }
}
