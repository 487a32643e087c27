package io.tidemark.tools.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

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

  private static final int CHILDREN_USER_TIME = 16 - 3;
  private static final int CHILDREN_SYSTEM_TIME = 17 - 3;

  private static final int IDLE = 4;
  private static final int IOWAIT = 5;

  /** Returns the usage of a process, or zero if it exits before or during the read. */
  static ProcessUsage of(long pid) {
    String stat = read(pid, "stat");
    return stat.isEmpty() ? new ProcessUsage(0, 0) : parse(stat, read(pid, "status"));
  }

  /** Returns the bytes that a process has caused to be written to disk, or 0 if it has exited. */
  static long diskWriteBytes(long pid) {
    return field(read(pid, "io"), "write_bytes:");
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

  /** Returns the CPU time of all exited children of this process, in seconds. */
  static double childrenCpuSeconds() {
    try {
      return parseCpuSeconds(
          Files.readString(Path.of("/proc/self/stat")), CHILDREN_USER_TIME, CHILDREN_SYSTEM_TIME);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the CPU time used on the whole machine since boot, in seconds. */
  static double machineCpuSeconds() {
    try {
      return parseMachineCpuSeconds(Files.readString(Path.of("/proc/stat")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Sums the first line of {@code /proc/stat}, except for idle and iowait time, and guest time,
   * which user time already includes.
   */
  static double parseMachineCpuSeconds(String stat) {
    String[] fields = stat.substring(0, stat.indexOf('\n')).trim().split(" +", -1);
    long ticks = 0;
    for (int i = 1; i <= 8; i++) {
      ticks += i == IDLE || i == IOWAIT ? 0 : Long.parseLong(fields[i]);
    }
    return ticks / TICKS_PER_SECOND;
  }

  private static double parseCpuSeconds(String stat, int user, int system) {
    // The command name is in parentheses and may itself contain spaces and parentheses, so it ends
    // at the last closing parenthesis.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[user]) + Long.parseLong(fields[system])) / TICKS_PER_SECOND;
  }

  static ProcessUsage parse(String stat, String status) {
    return new ProcessUsage(
        parseCpuSeconds(stat, USER_TIME, SYSTEM_TIME), field(status, "VmRSS:") * 1024);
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
