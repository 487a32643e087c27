package io.tidemark.tools.compare;

import com.google.errorprone.annotations.FormatMethod;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchRunner;
import io.tidemark.tools.bench.runner.BenchWorkload;
import io.tidemark.tools.bench.runner.ClusterEvent;
import io.tidemark.tools.process.Cgroup;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Runs {@code --large-data}: loads more data than the members have memory, and then compacts,
 * replaces a member and restarts one under load. The systems run one after the other, and a system
 * that fails is reported and run once more with half the data that it took. Methods block. Confined
 * to the main thread.
 */
final class LargeDataRunner {
  private static final long MEMORY_BYTES = 2L << 30;
  private static final int VALUE_BYTES = 15_000;
  private static final int VALUE_SPREAD_BYTES = 5_000;
  private static final int CLIENTS = 64;
  private static final int PAGE_SIZE = 100;
  private static final int BACKGROUND_RATE = 100;

  /** The disk space reserved on each member per byte of live data, for history and snapshots. */
  private static final int DISK_BYTES_PER_LIVE_BYTE = 2;

  /**
   * The size of the key space divided by the number of keys to load. Puts choose keys at random, so
   * this leaves history of about a fifth of the live data.
   */
  private static final int KEY_SPACE_FACTOR = 3;

  /** The load is given up after this many consecutive runs without a successful put. */
  private static final int MAX_STALLED_RUNS = 20;

  private final Path directory;
  private final BenchClusterConfig config;
  private final BenchPhases phases;
  private final PrintWriter progress;
  private final List<String> remarks = new ArrayList<>();

  LargeDataRunner(
      Path directory, BenchClusterConfig config, BenchPhases phases, PrintWriter progress) {
    this.directory = directory;
    this.config = config;
    this.phases = phases;
    this.progress = progress;
  }

  /** Loads {@code requestedBytes} of live values into each system; returns a Markdown report. */
  String run(List<SystemUnderTest> systems, long requestedBytes)
      throws IOException, InterruptedException {
    long freeBytes = Files.getFileStore(directory).getUsableSpace();
    long liveBytes =
        Math.min(requestedBytes, freeBytes / config.members() / DISK_BYTES_PER_LIVE_BYTE);
    if (liveBytes < requestedBytes) {
      remark(
          format(
              "**The data is reduced from %.1f GB to %.1f GB**, because only %.0f GB of disk are free.",
              requestedBytes / 1e9, liveBytes / 1e9, freeBytes / 1e9));
    }
    List<Attempt> attempts = new ArrayList<>();
    for (SystemUnderTest system : systems) {
      Attempt attempt = new Attempt(system, liveBytes);
      attempts.add(attempt);
      if (!attempt.run() && attempt.liveBytes() > 0) {
        Attempt smaller = new Attempt(system, attempt.liveBytes() / 2);
        attempts.add(smaller);
        boolean unused = smaller.run();
      }
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "Values are 10 to 20 KB long and half compressible. Each member has a memory cgroup of 2 GiB.");
    lines.add("");
    lines.add(
        "| |"
            + String.join(
                "",
                attempts.stream().map(each -> " " + each.system.productName() + " |").toList()));
    lines.add("|---".repeat(attempts.size() + 1) + "|");
    for (String row :
        attempts.stream().flatMap(each -> each.cells.keySet().stream()).distinct().toList()) {
      List<String> cells =
          attempts.stream().map(each -> each.cells.getOrDefault(row, "-")).toList();
      lines.add("| " + row + " | " + String.join(" | ", cells) + " |");
    }
    remarks.forEach(remark -> lines.addAll(List.of("", remark)));
    return String.join("\n", lines) + "\n";
  }

  private void remark(String text) {
    if (!remarks.contains(text)) {
      remarks.add(text);
      progress.println(text);
      progress.flush();
    }
  }

  @FormatMethod
  private static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }

  /** One cluster and its measurements, which form one column of the report. */
  private final class Attempt {
    private final SystemUnderTest system;
    private final long targetBytes;
    private final int keySpaceSize;
    private final Map<String, String> cells = new LinkedHashMap<>();
    private long puts;
    private long peakRssBytes;
    private long seed;

    Attempt(SystemUnderTest system, long targetBytes) {
      this.system = system;
      this.targetBytes = targetBytes;
      this.keySpaceSize = Math.toIntExact(KEY_SPACE_FACTOR * (targetBytes / VALUE_BYTES + 1));
    }

    /** Returns the expected size of the live values after {@link #puts} puts of random keys. */
    long liveBytes() {
      return (long) (-Math.expm1(-(double) puts / keySpaceSize) * keySpaceSize * VALUE_BYTES);
    }

    /** Returns whether the system completed all steps. */
    boolean run() throws IOException, InterruptedException {
      List<Cgroup> cgroups = new ArrayList<>();
      try {
        while (cgroups.size() < config.members()) {
          cgroups.add(Cgroup.withMemoryLimit(MEMORY_BYTES));
        }
      } catch (IOException e) {
        remark(
            "**Memory cgroups are unavailable, so the members ran without a limit**: "
                + BenchException.describe(e)
                + ".");
      }
      try (BenchCluster cluster = BenchCluster.start(system, directory, config, cgroups)) {
        try {
          measure(cluster);
          return true;
        } catch (BenchException e) {
          remark(
              format(
                  "%s failed with %.1f GB of live data: %s.",
                  system.productName(),
                  liveBytes() / 1e9,
                  cgroups.stream().anyMatch(Cgroup::hadOomKill)
                      ? "the kernel killed a member for lack of memory"
                      : BenchException.describe(e)));
          return false;
        } finally {
          cluster.deleteData();
        }
      } finally {
        cgroups.forEach(Cgroup::close);
      }
    }

    private void measure(BenchCluster cluster) throws InterruptedException {
      load(cluster);
      BenchReport pages =
          runWorkload(cluster, cluster.endpoints(), new BenchWorkload.Range(1, false, PAGE_SIZE));
      cells.put(
          "Page of " + PAGE_SIZE + " keys with count, p50 latency, ms",
          format("%.1f", pages.latencySummary().p50()));
      runEvent(cluster, "Physical compaction", cluster::compact);
      runEvent(cluster, "New member, until it serves reads", cluster::replaceFollower);
      int follower = (cluster.leaderIndex() + 1) % config.members();
      runEvent(
          cluster,
          "Restart after SIGKILL, until the member serves reads",
          () -> {
            cluster.restart(follower);
            cluster.awaitReady();
          });
    }

    private void load(BenchCluster cluster) throws InterruptedException {
      double seconds = 0;
      long errors = 0;
      int stalledRuns = 0;
      long revisionBefore = cluster.revision();
      while (liveBytes() < targetBytes) {
        long start = System.nanoTime();
        BenchReport report =
            runWorkload(cluster, cluster.endpoints(), new BenchWorkload.Put(CLIENTS));
        seconds += (System.nanoTime() - start) / 1e9;
        errors += report.errorCount();
        stalledRuns = report.operations() == 0 ? stalledRuns + 1 : 0;
        if (stalledRuns == MAX_STALLED_RUNS) {
          throw new BenchException("puts no longer succeed: " + report.errors());
        }
        // The revision also counts the puts that completed outside the measurement window.
        puts = cluster.revision() - revisionBefore;
        double valueBytes = (double) puts * VALUE_BYTES;
        cells.put(
            "Live values + history, GB",
            format("%.2f + %.2f", liveBytes() / 1e9, (valueBytes - liveBytes()) / 1e9));
        cells.put(
            "Load by " + CLIENTS + " clients, MB/s",
            format("%.1f (%,d errors)", valueBytes / 1e6 / seconds, errors));
        cells.put(
            "Bytes written to disk per value byte and member",
            format("%.1f", cluster.memberDiskWriteBytes() / Math.max(1, valueBytes)));
        cells.put(
            "Data directory of a member after the load, GB",
            format("%.2f", cluster.dataDirBytes() / 1e9));
        progress.println(system.name() + ": " + cells);
        progress.flush();
      }
    }

    private void runEvent(BenchCluster cluster, String name, ClusterEvent event)
        throws InterruptedException {
      BenchReport report =
          runWorkload(
              cluster,
              Routing.LEADER.selectEndpoints(cluster.endpoints(), cluster.leaderIndex()),
              new BenchWorkload.DuringEvent(name, BACKGROUND_RATE, event));
      cells.put(
          name + ", s (p99 latency of " + BACKGROUND_RATE + " puts/s meanwhile)",
          format(
              "%.1f (%,.0f ms, %,d errors)",
              ((Number) report.notes().getOrDefault(BenchReport.EVENT_SECONDS, Double.NaN))
                  .doubleValue(),
              report.latencySummary().p99(),
              report.errorCount()));
    }

    /** Runs a workload with a new random seed, and fails if a member has exited. */
    private BenchReport runWorkload(
        BenchCluster cluster, List<BenchEndpoint> endpoints, BenchWorkload workload)
        throws InterruptedException {
      BenchKeySpace keys =
          new BenchKeySpace("large/", keySpaceSize, VALUE_BYTES, ++seed)
              .halfCompressible(VALUE_SPREAD_BYTES);
      BenchReport report =
          new BenchRunner(BenchTarget.of(endpoints), keys, phases, MeasurementListener.noop())
              .run(workload);
      peakRssBytes = Math.max(peakRssBytes, cluster.peakRssBytes());
      cells.put("Peak resident memory of a member, MiB", format("%,d", peakRssBytes >> 20));
      cluster.awaitReady();
      return report;
    }
  }
}
