package io.tidemark.it.process;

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
 * A short-lived command of a test: its words, what it reads, and what came of it. Blocks until the
 * command ends or its time is over; then it is killed.
 */
public final class ExternalCommand {
  /** What a command left behind. */
  public record Result(int exitCode, String out, String err) {
    /** All output, for failure messages. */
    public String describe() {
      return "exit code " + exitCode + "\n" + out + err;
    }
  }

  /** The default timeouts of {@code tidemarkctl}, stretched like those of the harness. */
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

  /** The same command with more words. */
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

  /** Runs to the end. */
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
      throw new UncheckedIOException("cannot run " + args, e);
    }
  }

  /** Starts it and follows its output; the caller ends it. */
  public Running start(Path log) {
    try {
      Process process = builder().redirectErrorStream(true).start();
      return new Running(process, OutputLog.follow(args.get(0), process.getInputStream(), log));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot run " + args, e);
    }
  }

  /** A command that goes on. Closing kills it. */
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
      // A command that doesn't read its input may end first; its exit code tells the rest.
    }
    try {
      boolean exited = running.waitFor(TimeoutScale.scale(timeout).toNanos(), TimeUnit.NANOSECONDS);
      if (!exited) {
        running.destroyForcibly().waitFor();
      }
      Result result = new Result(running.exitValue(), Files.readString(out), Files.readString(err));
      if (!exited) {
        throw new AssertionError(
            args + " not finished within " + timeout + "\n" + result.describe());
      }
      return result;
    } catch (InterruptedException e) {
      running.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while running " + args, e);
    }
  }
}
