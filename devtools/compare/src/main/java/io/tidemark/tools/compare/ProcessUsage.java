package io.tidemark.tools.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The resource usage of a process, read from {@code /proc}.
 *
 * @param cpuSeconds the user and system CPU time of all threads since the process started
 * @param rssBytes the current resident set size
 */
record ProcessUsage(double cpuSeconds, long rssBytes) {
  /** USER_HZ: the kernel reports CPU times in units of 10 ms, regardless of its own tick rate. */
  private static final double TICKS_PER_SECOND = 100;

  /**
   * The index of utime (field 14 in proc(5)) in the fields after the command, which start at field
   * 3.
   */
  private static final int USER_TIME = 14 - 3;

  private static final int SYSTEM_TIME = 15 - 3;

  /** Returns the usage of a process, or zero if it exits before or during the read. */
  static ProcessUsage of(long pid) {
    String stat = read(pid, "stat");
    return stat.isEmpty() ? new ProcessUsage(0, 0) : parse(stat, read(pid, "status"));
  }

  /** Returns the CPU time of a JVM's compiler threads in seconds; 0 for any other process. */
  static double compilerSeconds(long pid) {
    String[] threads = Path.of("/proc", Long.toString(pid), "task").toFile().list();
    return Stream.ofNullable(threads)
        .flatMap(Stream::of)
        .map(thread -> read(Long.parseLong(thread), "task/" + thread + "/stat"))
        .filter(stat -> stat.contains(" CompilerThre")) // the kernel cuts the name
        .mapToDouble(stat -> parse(stat, "").cpuSeconds())
        .sum();
  }

  /** Returns the resident memory of a process that no file backs, or 0 if it has exited. */
  static long anonymousBytes(long pid) {
    return field(read(pid, "status"), "RssAnon:") * 1024;
  }

  /** Returns the peak resident set size of a process in bytes, or 0 if it has exited. */
  static long peakRssBytes(long pid) {
    return field(read(pid, "status"), "VmHWM:") * 1024;
  }

  /** Returns a file of {@code /proc/PID}, or an empty string if the process has exited. */
  private static String read(long pid, String file) {
    Path proc = Path.of("/proc", Long.toString(pid));
    try {
      return Files.readString(proc.resolve(file));
    } catch (IOException e) {
      if (!Files.exists(proc)) {
        return "";
      }
      throw new UncheckedIOException(e);
    }
  }

  static ProcessUsage parse(String stat, String status) {
    // The command name is in parentheses and may itself contain spaces and parentheses, so it ends
    // at the last closing parenthesis.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    long ticks = Long.parseLong(fields[USER_TIME]) + Long.parseLong(fields[SYSTEM_TIME]);
    return new ProcessUsage(ticks / TICKS_PER_SECOND, field(status, "VmRSS:") * 1024);
  }

  /** Returns the number in the line that starts with {@code label}, or 0 if there is none. */
  private static long field(String text, String label) {
    return text.lines()
        .filter(line -> line.startsWith(label))
        .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
        .findFirst()
        .orElse(0);
  }

  ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(cpuSeconds + other.cpuSeconds, rssBytes + other.rssBytes);
  }
}
