package io.tidemark.it.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.ctl.CtlMain;
import io.tidemark.it.process.Command;
import io.tidemark.it.process.Command.Ended;
import io.tidemark.it.process.Product;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Stream;

/**
 * A {@code tidemarkctl} command line. It runs in the test's JVM, which saves a JVM start for each
 * command, or as a process where signals, child processes or the launcher matter.
 */
public record Tidemarkctl(List<String> arguments) {
  public static Tidemarkctl of(String... arguments) {
    return new Tidemarkctl(List.of(arguments));
  }

  /** The same command with more arguments. */
  public Tidemarkctl with(String... more) {
    return new Tidemarkctl(Stream.concat(arguments.stream(), Stream.of(more)).toList());
  }

  /** Runs the command in this JVM and blocks until it ends. */
  public Ended run() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int code =
        CtlMain.run(
            arguments.toArray(String[]::new),
            Command.TIDEMARKCTL_TIMEOUTS,
            InputStream.nullInputStream(),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8));
    return new Ended(code, out.toString(UTF_8), err.toString(UTF_8));
  }

  /** The command as a process, started through {@code scripts/tidemarkctl}. */
  public Command process() {
    return Command.of(Product.script("tidemarkctl").toString())
        .with(arguments.toArray(String[]::new));
  }
}
