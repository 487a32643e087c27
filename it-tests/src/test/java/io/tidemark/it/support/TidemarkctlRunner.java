package io.tidemark.it.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.ctl.CtlMain;
import io.tidemark.ctl.ProgramName;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.TextOutput;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Stream;

/**
 * A {@code tidemarkctl} command line. It runs in the test's JVM, which saves a JVM start for each
 * command, or as a process where signals, child processes or the launcher matter.
 */
public record TidemarkctlRunner(List<String> arguments) {
  public static TidemarkctlRunner of(String... arguments) {
    return new TidemarkctlRunner(List.of(arguments));
  }

  /** Returns a copy with additional arguments. */
  public TidemarkctlRunner with(String... additional) {
    return new TidemarkctlRunner(Stream.concat(arguments.stream(), Stream.of(additional)).toList());
  }

  /** Runs the command in this JVM and blocks until it finishes. */
  public Result run() {
    return run(false);
  }

  /** Like {@link #run()}, as if both output streams were a terminal. */
  public Result runOnTerminal() {
    return run(true);
  }

  private Result run(boolean terminal) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int code =
        CtlMain.run(
            ProgramName.TIDEMARKCTL,
            arguments.toArray(String[]::new),
            ExternalCommand.TIDEMARKCTL_TIMEOUTS,
            new CliContext(
                new GlobalOptions(),
                InputStream.nullInputStream(),
                new TextOutput(new PrintStream(out, true, UTF_8), terminal),
                new TextOutput(new PrintStream(err, true, UTF_8), terminal)));
    return new Result(code, out.toString(UTF_8), err.toString(UTF_8));
  }

  /** Returns a command that runs {@code scripts/tidemarkctl} as a separate process. */
  public ExternalCommand asProcess() {
    return ExternalCommand.of(Product.script("tidemarkctl").toString())
        .withArgs(arguments.toArray(String[]::new));
  }
}
