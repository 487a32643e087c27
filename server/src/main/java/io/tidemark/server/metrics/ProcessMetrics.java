package io.tidemark.server.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Exports the resource usage of this process under the names used by the Prometheus client
 * libraries. Metrics that come from {@code /proc} are available only on Linux.
 */
public final class ProcessMetrics {
  private static final Path PROC_STATM = Path.of("/proc/self/statm");
  private static final long PAGE_BYTES = 4096;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double MILLIS_PER_SECOND = 1e3;

  private ProcessMetrics() {}

  private static void addAddressSpaceLimit(MetricFamilies out) throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
      if (line.startsWith("Max address space")) {
        String soft = line.split(" +", -1)[3];
        out.gauge(
            "process_virtual_memory_max_bytes",
            soft.equals("unlimited") ? 0x1p64 : Double.parseDouble(soft));
      }
    }
  }

  /** Adds the traffic of the process's network namespace, as Prometheus's Go client does. */
  private static void addNetworkBytes(MetricFamilies out) throws IOException {
    List<List<String>> table =
        Files.readAllLines(Path.of("/proc/self/net/netstat")).stream()
            .filter(line -> line.startsWith("IpExt:"))
            .map(line -> List.of(line.split(" ", -1)))
            .toList();
    if (table.size() == 2 && table.get(0).contains("InOctets")) {
      List<String> names = table.get(0);
      List<String> values = table.get(1);
      out.counter(
          "process_network_receive_bytes_total",
          Double.parseDouble(values.get(names.indexOf("InOctets"))));
      out.counter(
          "process_network_transmit_bytes_total",
          Double.parseDouble(values.get(names.indexOf("OutOctets"))));
    }
  }

  /** Adds the current values, omitting those that are unavailable. */
  public static void addTo(MetricFamilies out) {
    out.gauge(
        "process_start_time_seconds",
        ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS_PER_SECOND);
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
      out.counter("process_cpu_seconds_total", os.getProcessCpuTime() / NANOS_PER_SECOND);
      out.gauge("process_open_fds", os.getOpenFileDescriptorCount());
      out.gauge("process_max_fds", os.getMaxFileDescriptorCount());
      out.gauge("os_fd_used", os.getOpenFileDescriptorCount());
      out.gauge("os_fd_limit", os.getMaxFileDescriptorCount());
    }
    try {
      String[] pages = Files.readString(PROC_STATM, StandardCharsets.US_ASCII).split(" ", 3);
      out.gauge("process_virtual_memory_bytes", Long.parseLong(pages[0]) * PAGE_BYTES);
      out.gauge("process_resident_memory_bytes", Long.parseLong(pages[1]) * PAGE_BYTES);
      addAddressSpaceLimit(out);
      addNetworkBytes(out);
    } catch (IOException noProc) {
      // /proc exists only on Linux.
    }
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    out.gauge("jvm_memory_used_bytes{area=\"heap\"}", memory.getHeapMemoryUsage().getUsed());
    out.gauge("jvm_memory_max_bytes{area=\"heap\"}", memory.getHeapMemoryUsage().getMax());
    out.gauge("jvm_threads_current", ManagementFactory.getThreadMXBean().getThreadCount());
  }
}
