package io.tidemark.tools.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An immutable description of an external command: its arguments, environment, working directory
 * and standard input. Inherited {@code ETCD*} environment variables are removed.
 */
public final class ExternalCommand {
  /** The exit code, standard output and standard error of a finished command. */
  public record Result(int exitCode, String out, String err) {
    /** Returns the exit code and all output, for failure messages. */
    public String describe() {
      return "exit code " + exitCode + "\n" + out + err;
    }
  }

  /** The default timeouts of {@code tidemarkctl}, scaled by {@link TimeoutScale}. */
  public static final Map<String, String> TIDEMARKCTL_TIMEOUTS =
      Map.of(
          "TIDEMARKCTL_COMMAND_TIMEOUT",
              TimeoutScale.scale(Duration.ofSeconds(5)).toSeconds() + "s",
          "TIDEMARKCTL_DIAL_TIMEOUT", TimeoutScale.scale(Duration.ofSeconds(2)).toSeconds() + "s");

  private final List<String> args;
  private final Map<String, String> environment;
  private final @Nullable Path directory;
  private final String input;

  private ExternalCommand(
      List<String> args, Map<String, String> environment, @Nullable Path directory, String input) {
    this.args = List.copyOf(args);
    this.environment = Map.copyOf(environment);
    this.directory = directory;
    this.input = input;
  }

  public static ExternalCommand of(String... args) {
    return new ExternalCommand(List.of(args), Map.of(), null, "");
  }

  public static ExternalCommand of(List<String> args) {
    return new ExternalCommand(args, Map.of(), null, "");
  }

  /** Returns a copy with additional arguments. */
  public ExternalCommand withArgs(String... more) {
    List<String> all = new ArrayList<>(args);
    all.addAll(List.of(more));
    return new ExternalCommand(all, environment, directory, input);
  }

  public ExternalCommand env(Map<String, String> added) {
    Map<String, String> all = new HashMap<>(environment);
    all.putAll(added);
    return new ExternalCommand(args, all, directory, input);
  }

  public ExternalCommand inDirectory(Path workingDirectory) {
    return new ExternalCommand(args, environment, workingDirectory, input);
  }

  public ExternalCommand withInput(String text) {
    return new ExternalCommand(args, environment, directory, text);
  }

  /**
   * Runs the command and blocks until it exits.
   *
   * @throws AssertionError on timeout, after killing the process
   */
  public Result run(Duration timeout) {
    try {
      Path out = Files.createTempFile("it-out", ".txt");
      Path err = Files.createTempFile("it-err", ".txt");
      try {
        Process running =
            builder().redirectOutput(out.toFile()).redirectError(err.toFile()).start();
        return awaitResult(running, timeout, out, err);
      } finally {
        Files.delete(out);
        Files.delete(err);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to run " + args, e);
    }
  }

  /**
   * Starts the command in the background and copies its output to {@code log}. The caller must
   * close the result.
   */
  public Running start(Path log) {
    try {
      Process process = builder().redirectErrorStream(true).start();
      return new Running(process, OutputLog.follow(args.get(0), process.getInputStream(), log));
    } catch (IOException e) {
      throw new UncheckedIOException("failed to start " + args, e);
    }
  }

  /** A command running in the background. {@link #close} kills it. */
  public record Running(Process process, OutputLog output) implements AutoCloseable {
    @Override
    public void close() {
      process.destroyForcibly();
    }
  }

  private ProcessBuilder builder() {
    ProcessBuilder builder = new ProcessBuilder(args);
    if (directory != null) {
      builder.directory(directory.toFile());
    }
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    builder.environment().putAll(TIDEMARKCTL_TIMEOUTS);
    builder.environment().putAll(environment);
    return builder;
  }

  private Result awaitResult(Process running, Duration timeout, Path out, Path err)
      throws IOException {
    try (var stdin = running.getOutputStream()) {
      stdin.write(input.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // The command may exit without reading its input; the exit code shows whether it failed.
    }
    try {
      boolean exited = running.waitFor(TimeoutScale.scale(timeout).toNanos(), TimeUnit.NANOSECONDS);
      if (!exited) {
        running.destroyForcibly().waitFor();
      }
      Result result = new Result(running.exitValue(), Files.readString(out), Files.readString(err));
      if (!exited) {
        throw new AssertionError(
            args + " did not finish within " + timeout + "\n" + result.describe());
      }
      return result;
    } catch (InterruptedException e) {
      running.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while running " + args, e);
    }
  }
}
