package io.tidemark.server.metrics;

import com.google.common.base.Suppliers;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Exports the resource usage of this process and its JVM: the collectors of the Prometheus client
 * library, and the process metrics of etcd that the library lacks. Metrics that come from {@code
 * /proc} are available only on Linux.
 */
public final class ProcessMetrics {
  /** Counts the lines that any log output of this process has dropped. */
  public static final LongAdder DROPPED_LOG_LINES = new LongAdder();

  /** These collectors only read MXBeans, so they hold no state and need no cleanup. */
  private static final Supplier<PrometheusRegistry> COLLECTORS =
      Suppliers.memoize(ProcessMetrics::newCollectors);

  /** etcd exports these twice. Counting the descriptors takes time for each open connection. */
  private static final Map<String, String> ETCD_ALIASES =
      Map.of("process_open_fds", "os_fd_used", "process_max_fds", "os_fd_limit");

  private ProcessMetrics() {}

  private static PrometheusRegistry newCollectors() {
    PrometheusRegistry collectors = new PrometheusRegistry();
    io.prometheus.metrics.instrumentation.jvm.ProcessMetrics.builder().register(collectors);
    JvmMemoryMetrics.builder().register(collectors);
    JvmBufferPoolMetrics.builder().register(collectors);
    JvmGarbageCollectorMetrics.builder().register(collectors);
    JvmThreadsMetrics.builder().register(collectors);
    return collectors;
  }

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
    // Deadlock detection would stop all threads at a safepoint on every scrape.
    for (MetricSnapshot family :
        COLLECTORS.get().scrape(name -> !name.startsWith("jvm_threads_deadlocked"))) {
      out.addCollected(family);
      String alias = ETCD_ALIASES.get(family.getMetadata().getPrometheusName());
      if (alias != null && family instanceof GaugeSnapshot gauge) {
        gauge.getDataPoints().forEach(point -> out.add(alias, point.getValue()));
      }
    }
    try {
      addAddressSpaceLimit(out);
      addNetworkBytes(out);
    } catch (IOException noProc) {
      // Omit these metrics: /proc exists only on Linux.
    }
  }
}
