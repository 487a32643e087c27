package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.client.BenchException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One member, a child of this process. Blocking; main thread and shutdown hook only. */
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

  /** Starts {@code command} with both outputs behind what {@code log} has. */
  static BenchMemberProcess start(String name, List<String> command, Path log) {
    try {
      ProcessBuilder builder = new ProcessBuilder(command);
      builder
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
      builder.redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()));
      return new BenchMemberProcess(name, command, log, builder.start());
    } catch (IOException e) {
      throw new BenchException("starting " + name + ": " + e.getMessage(), e);
    }
  }

  /** Waits for its end and starts another with the same command. */
  BenchMemberProcess restart() {
    close();
    return start(name, command, log);
  }

  long pid() {
    return process.pid();
  }

  /** Nothing once it has ended: who ended it, or waits for it, has the failure to tell. */
  ProcessUsage usage() {
    return ProcessUsage.of(process.pid());
  }

  /** Waits {@code millis} for something that must not happen. Failure: it has ended. */
  void requireAlive(long millis) throws InterruptedException {
    if (process.waitFor(millis, TimeUnit.MILLISECONDS)) {
      throw new BenchException(
          name + " ended with status " + process.exitValue() + "; its log is " + log);
    }
  }

  /** Asks it to end. */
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
