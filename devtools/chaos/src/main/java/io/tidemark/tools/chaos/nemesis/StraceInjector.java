package io.tidemark.tools.chaos.nemesis;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Attaches strace to a process to make its {@code fsync} and {@code fdatasync} calls fail or stall.
 * Not thread-safe.
 */
public final class StraceInjector implements AutoCloseable {
  private static final String SYSCALLS = "fsync,fdatasync";

  private final Path traceFile;
  private final Process process;

  /**
   * Attaches to the process.
   *
   * @param effect the action in the syntax of strace's {@code inject} option, such as {@code
   *     error=EIO}
   */
  public StraceInjector(long pid, String effect, Path traceFile) {
    this.traceFile = traceFile;
    try {
      this.process =
          new ProcessBuilder(
                  "strace",
                  "-f",
                  "-qq",
                  "-o",
                  traceFile.toString(),
                  "-e",
                  "trace=" + SYSCALLS,
                  "-e",
                  "inject=" + SYSCALLS + ":" + effect,
                  "-p",
                  Long.toString(pid))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns whether strace is installed and may attach to a process that is not its child, which
   * Yama's {@code ptrace_scope} forbids on many systems.
   */
  public static boolean isAvailable() {
    List<Process> started = new ArrayList<>();
    try {
      Process idle = new ProcessBuilder("cat").start();
      started.add(idle);
      Process probe =
          new ProcessBuilder("strace", "-o", "/dev/null", "-p", Long.toString(idle.pid())).start();
      started.add(probe);
      try (BufferedReader messages = probe.errorReader(StandardCharsets.UTF_8)) {
        return messages.lines().anyMatch(line -> line.endsWith(" attached"));
      }
    } catch (IOException e) {
      return false;
    } finally {
      started.forEach(Process::destroyForcibly);
    }
  }

  /** Returns the number of calls that have been failed or delayed so far. */
  long injectedCalls() {
    try (var lines = Files.lines(traceFile)) {
      return lines.filter(line -> line.contains("INJECTED") || line.contains("DELAYED")).count();
    } catch (IOException | UncheckedIOException e) {
      return 0;
    }
  }

  /** Detaches strace, leaving the traced process running. */
  @Override
  public void close() {
    process.destroy();
    try {
      if (!process.waitFor(10, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
