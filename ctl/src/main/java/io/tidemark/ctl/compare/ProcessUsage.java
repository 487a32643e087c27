package io.tidemark.ctl.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What a process has used, from {@code /proc}.
 *
 * @param cpuSeconds user and system time of all its threads since its start
 * @param rssBytes resident now
 */
record ProcessUsage(double cpuSeconds, long rssBytes) {
  /** The kernel tells user space times in hundredths, whatever its own tick. */
  private static final double TICKS_PER_SECOND = 100;

  /** Fields after the command: state is the third field of the line, user time the fourteenth. */
  private static final int USER_TIME = 14 - 3;

  private static final int SYSTEM_TIME = 15 - 3;

  private static final int CHILDREN_USER_TIME = 16 - 3;
  private static final int CHILDREN_SYSTEM_TIME = 17 - 3;

  private static final int IDLE = 4;
  private static final int IOWAIT = 5;

  /** Nothing for a process that has ended, also while its files are read. */
  static ProcessUsage of(long pid) {
    Path proc = Path.of("/proc", Long.toString(pid));
    try {
      return parse(
          Files.readString(proc.resolve("stat")), Files.readString(proc.resolve("status")));
    } catch (IOException e) {
      if (!Files.exists(proc)) {
        return new ProcessUsage(0, 0);
      }
      throw new UncheckedIOException(e);
    }
  }

  /** CPU time of all children of this process that have exited, in seconds. */
  static double childrenCpuSeconds() {
    try {
      return parseCpuSeconds(
          Files.readString(Path.of("/proc/self/stat")), CHILDREN_USER_TIME, CHILDREN_SYSTEM_TIME);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Processor time that anybody on this machine has used since it started, in seconds. */
  static double machineCpuSeconds() {
    try {
      return parseMachineCpuSeconds(Files.readString(Path.of("/proc/stat")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Of the first line all but the idle and waiting time and what guests used, counted before. */
  static double parseMachineCpuSeconds(String stat) {
    String[] fields = stat.substring(0, stat.indexOf('\n')).trim().split(" +", -1);
    long ticks = 0;
    for (int i = 1; i <= 8; i++) {
      ticks += i == IDLE || i == IOWAIT ? 0 : Long.parseLong(fields[i]);
    }
    return ticks / TICKS_PER_SECOND;
  }

  private static double parseCpuSeconds(String stat, int user, int system) {
    // The command in brackets may hold blanks and brackets; the last one ends it.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[user]) + Long.parseLong(fields[system])) / TICKS_PER_SECOND;
  }

  static ProcessUsage parse(String stat, String status) {
    long rssKib =
        status
            .lines()
            .filter(line -> line.startsWith("VmRSS:"))
            .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
            .findFirst()
            .orElse(0);
    return new ProcessUsage(parseCpuSeconds(stat, USER_TIME, SYSTEM_TIME), rssKib * 1024);
  }

  ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(cpuSeconds + other.cpuSeconds, rssBytes + other.rssBytes);
  }
}
