package io.tidemark.server.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Exports the resource usage of this process and its JVM: the collectors of the Prometheus client
 * library, and the process metrics of etcd that the library lacks. Metrics that come from {@code
 * /proc} are available only on Linux.
 */
public final class ProcessMetrics {
  /** Counts the lines that any log output of this process has dropped. */
  public static final LongAdder DROPPED_LOG_LINES = new LongAdder();

  private ProcessMetrics() {}

  private static void addAddressSpaceLimit(Scrape out) throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
      if (line.startsWith("Max address space")) {
        String soft = line.split(" +", -1)[3];
        out.add(
            "process_virtual_memory_max_bytes",
            soft.equals("unlimited") ? 0x1p64 : Double.parseDouble(soft));
      }
    }
  }

  /** Adds the traffic of the process's network namespace, as Prometheus's Go client does. */
  private static void addNetworkBytes(Scrape out) throws IOException {
    List<List<String>> table =
        Files.readAllLines(Path.of("/proc/self/net/netstat")).stream()
            .filter(line -> line.startsWith("IpExt:"))
            .map(line -> List.of(line.split(" ", -1)))
            .toList();
    if (table.size() == 2 && table.get(0).contains("InOctets")) {
      List<String> names = table.get(0);
      List<String> values = table.get(1);
      out.add(
          "process_network_receive_bytes_total",
          Double.parseDouble(values.get(names.indexOf("InOctets"))));
      out.add(
          "process_network_transmit_bytes_total",
          Double.parseDouble(values.get(names.indexOf("OutOctets"))));
    }
  }

  /** Adds the current values, omitting those that are unavailable. Blocks on reading files. */
  public static void addTo(Scrape out) {
    out.add("tidemark_log_dropped_total", DROPPED_LOG_LINES.doubleValue());
    // These collectors only read MXBeans, so they hold no state and need no cleanup.
    PrometheusRegistry collectors = new PrometheusRegistry();
    io.prometheus.metrics.instrumentation.jvm.ProcessMetrics.builder().register(collectors);
    JvmMemoryMetrics.builder().register(collectors);
    JvmBufferPoolMetrics.builder().register(collectors);
    JvmGarbageCollectorMetrics.builder().register(collectors);
    JvmThreadsMetrics.builder().register(collectors);
    // Deadlock detection would stop all threads at a safepoint on every scrape.
    out.addAll(collectors.scrape(name -> !name.startsWith("jvm_threads_deadlocked")));

    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
      out.add("os_fd_used", os.getOpenFileDescriptorCount());
      out.add("os_fd_limit", os.getMaxFileDescriptorCount());
    }
    try {
      addAddressSpaceLimit(out);
      addNetworkBytes(out);
    } catch (IOException noProc) {
      // Omit these metrics: /proc exists only on Linux.
    }
  }
}
