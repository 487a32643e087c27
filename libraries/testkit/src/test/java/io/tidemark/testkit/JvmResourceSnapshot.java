package io.tidemark.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/**
 * A snapshot of the JVM resources that a member could leak.
 *
 * @param threads the IDs and names of live threads
 * @param files the number of open file descriptors
 * @param hooks the registered shutdown hooks
 * @param properties the system properties
 * @param beans the names of Ratis's MBeans
 */
record JvmResourceSnapshot(
    Set<String> threads, int files, Set<String> hooks, Properties properties, Set<String> beans) {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final String TCP_LISTEN = "0A";

  static JvmResourceSnapshot capture() {
    return new JvmResourceSnapshot(
        threadNames(), openFiles(), hookNames(), systemProperties(), beanNames());
  }

  private static Set<String> threadNames() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(thread -> thread.threadId() + " " + thread.getName())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  static int openFiles() {
    try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
      return (int) files.count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the TCP ports on which this process listens. A connection attempt cannot tell, because
   * the kernel may give a released port to another process at once.
   *
   * @see <a href="https://docs.kernel.org/networking/proc_net_tcp.html">/proc/net/tcp</a>
   */
  static Set<Integer> listeningPorts() throws IOException {
    Set<String> open = new HashSet<>();
    try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
      for (Path file : files.toList()) {
        try {
          open.add(Files.readSymbolicLink(file).toString());
        } catch (NoSuchFileException e) {
          // The descriptor was closed after the listing.
        }
      }
    }
    Set<Integer> ports = new TreeSet<>();
    for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
        String[] fields = line.strip().split(" +", -1);
        if (fields[3].equals(TCP_LISTEN) && open.contains("socket:[" + fields[9] + "]")) {
          ports.add(Integer.parseInt(fields[1].substring(fields[1].indexOf(':') + 1), 16));
        }
      }
    }
    return ports;
  }

  private static Set<String> hookNames() {
    try {
      Field hooks = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
      hooks.setAccessible(true);
      Map<?, ?> threads = (Map<?, ?>) hooks.get(null);
      return threads.keySet().stream()
          .map(hook -> hook.getClass().getName() + " " + ((Thread) hook).getName())
          .collect(Collectors.toCollection(TreeSet::new));
    } catch (ReflectiveOperationException e) {
      throw new AssertionError(e);
    }
  }

  private static Properties systemProperties() {
    return (Properties) System.getProperties().clone();
  }

  private static Set<String> beanNames() {
    try {
      return ManagementFactory.getPlatformMBeanServer()
          .queryNames(new ObjectName("Ratis:*"), null)
          .stream()
          .map(ObjectName::toString)
          .collect(Collectors.toCollection(TreeSet::new));
    } catch (MalformedObjectNameException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Returns the live threads that were started after the snapshot, except those of the common
   * fork-join pool.
   */
  static Set<String> threadsSince(JvmResourceSnapshot before) {
    Set<String> now = threadNames();
    now.removeAll(before.threads());
    now.removeIf(name -> name.contains("ForkJoinPool.commonPool"));
    return now;
  }

  /** Waits for a condition. The message is built at the timeout, so it names only what is left. */
  static void await(Supplier<String> message, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(message.get());
      }
      LockSupport.parkNanos(20_000_000);
    }
  }

  /** Returns the resident set size of the process in MiB. */
  static long residentMib() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"))) {
      return lines
              .filter(line -> line.startsWith("VmRSS:"))
              .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
              .sum()
          / 1024;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs a GC and returns the used heap in MiB. */
  static long heapMib() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20;
  }

  /** Returns the memory used by direct buffers in MiB. */
  static long directMib() {
    List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
    return pools.stream()
            .filter(pool -> pool.getName().equals("direct"))
            .mapToLong(BufferPoolMXBean::getMemoryUsed)
            .sum()
        >> 20;
  }
}
