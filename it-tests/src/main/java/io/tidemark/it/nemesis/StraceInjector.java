package io.tidemark.it.nemesis;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** strace on one process, which makes its calls to sync files fail or wait. One thread. */
final class StraceInjector implements AutoCloseable {
  private static final String SYSCALLS = "fsync,fdatasync";

  private final Path traceFile;
  private final Process process;

  /**
   * Attaches.
   *
   * @param effect as strace's option {@code inject} spells it, such as {@code error=EIO}
   */
  StraceInjector(long pid, String effect, Path traceFile) {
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
   * Whether strace is installed and may attach to a process that is not its child, which Yama's
   * {@code ptrace_scope} forbids on many systems.
   */
  static boolean isAvailable() {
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

  /** How many calls were tampered with so far. */
  long injectedCalls() {
    try (var lines = Files.lines(traceFile)) {
      return lines.filter(line -> line.contains("INJECTED") || line.contains("DELAYED")).count();
    } catch (IOException | UncheckedIOException e) {
      return 0;
    }
  }

  /** Detaches; the process goes on. */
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
