package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A member running as a child process. Methods block. Used only by the main thread and the shutdown
 * hook.
 */
final class BenchMemberProcess implements AutoCloseable {
  private static final long STOP_TIMEOUT_SECONDS = 15;

  private final String name;
  private final List<String> command;
  private final Path log;
  private final Process process;

  private BenchMemberProcess(String name, List<String> command, Path log, Process process) {
    this.name = name;
    this.command = List.copyOf(command);
    this.log = log;
    this.process = process;
  }

  /** Starts {@code command}, appending its standard output and standard error to {@code log}. */
  static BenchMemberProcess start(String name, List<String> command, Path log) {
    try {
      ProcessBuilder builder = new ProcessBuilder(command);
      builder
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
      builder.redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
      return new BenchMemberProcess(name, command, log, builder.start());
    } catch (IOException e) {
      throw new BenchException("failed to start " + name + ": " + e.getMessage(), e);
    }
  }

  /** Waits for the process to exit and starts a new one with the same command. */
  BenchMemberProcess restart() {
    close();
    return start(name, command, log);
  }

  long pid() {
    return process.pid();
  }

  /**
   * Returns the resource usage, or zero if the process has exited. Callers detect an unexpected
   * exit by other means.
   */
  ProcessUsage usage() {
    return ProcessUsage.of(process.pid());
  }

  /**
   * Waits for {@code millis} while checking that the process keeps running.
   *
   * @throws BenchException if the process has exited
   */
  void requireAlive(long millis) throws InterruptedException {
    if (process.waitFor(millis, TimeUnit.MILLISECONDS)) {
      throw new BenchException(
          name + " exited with status " + process.exitValue() + "; see " + log);
    }
  }

  /** Sends SIGTERM without waiting for the process to exit. */
  void terminate() {
    process.destroy();
  }

  void kill() {
    process.destroyForcibly();
  }

  @Override
  public void close() {
    process.destroy();
    try {
      if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
