package io.tidemark.tools.chaos;

import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Detects resource leaks in a soak run by sampling the usage of members that are never restarted. A
 * resource leaks if its median in the last third of the run exceeds the median in the second third
 * by more than a tolerance; the first third is warm-up.
 *
 * <p>Not thread-safe.
 */
final class ResourceLeakChecker {
  private static final Duration GC_TIMEOUT = Duration.ofSeconds(30);

  /** The sampled resources. Each may grow by 1% plus its {@code slack} without being reported. */
  private enum Resource {
    /** Heap bytes in use after a full GC. */
    HEAP(6L << 20),
    /** Resident set size in bytes. */
    RESIDENT(24L << 20),
    THREADS(4),
    FILES(12),
    /**
     * Data directory size in bytes, which fluctuates as the Raft log and the store are compacted.
     */
    DISK(32L << 20);

    final long slack;

    Resource(long slack) {
      this.slack = slack;
    }
  }

  private final List<List<Map<Resource, Long>>> samplesByMember = new ArrayList<>();

  /** Forces a full GC on each member and samples its resource usage. Blocks for several seconds. */
  void sample(ProcessCluster cluster) {
    for (int member = 0; member < cluster.size(); member++) {
      if (samplesByMember.size() <= member) {
        samplesByMember.add(new ArrayList<>());
      }
      collectGarbage(cluster.member(member));
      MemberMetrics metrics = cluster.metrics(member);
      Map<Resource, Long> usage = new EnumMap<>(Resource.class);
      // Exclude the cache of recent watch events (the ring) and the store's memory: both are
      // bounded, but may still be filling
      // up after half an hour.
      long ring = metrics.get("tidemark_watch_ring_bytes");
      long store = metrics.get("tidemark_store_memory_bytes");
      usage.put(Resource.HEAP, metrics.get("jvm_memory_used_bytes{area=\"heap\"}") - ring);
      usage.put(Resource.RESIDENT, metrics.get("process_resident_memory_bytes") - ring - store);
      usage.put(Resource.THREADS, metrics.get("jvm_threads_current"));
      usage.put(Resource.FILES, metrics.get("process_open_fds"));
      usage.put(Resource.DISK, DataDirInspector.of(cluster, member).sizeBytes());
      samplesByMember.get(member).add(usage);
    }
  }

  private static void collectGarbage(MemberProcess member) {
    try {
      Path java = Path.of("/proc/" + member.pid() + "/exe").toRealPath();
      String jcmd = java.resolveSibling("jcmd").toString();
      ExternalCommand.of(jcmd, Long.toString(member.pid()), "GC.run").run(GC_TIMEOUT);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to locate the JDK of " + member.spec().name(), e);
    }
  }

  /**
   * Appends one report line per member and resource to {@code lines}.
   *
   * @return true if no resource leaked; false if one did or there are too few samples
   */
  boolean check(List<String> lines) {
    boolean noLeaks = true;
    for (int member = 0; member < samplesByMember.size(); member++) {
      List<Map<Resource, Long>> samples = samplesByMember.get(member);
      int third = samples.size() / 3;
      if (third == 0) {
        lines.add("too few samples to detect leaks");
        return false;
      }
      for (Resource resource : Resource.values()) {
        long first = median(samples.subList(0, third), resource);
        long before = median(samples.subList(third, 2 * third), resource);
        long after = median(samples.subList(2 * third, samples.size()), resource);
        boolean grew = after > before + before / 100 + resource.slack;
        noLeaks &= !grew;
        lines.add(
            String.format(
                Locale.ROOT,
                "m%d %-8s %,14d %,14d %,14d%s",
                member,
                resource.name().toLowerCase(Locale.ROOT),
                first,
                before,
                after,
                grew ? "  GREW" : ""));
      }
    }
    return noLeaks;
  }

  private static long median(List<Map<Resource, Long>> samples, Resource resource) {
    long[] sorted =
        samples.stream()
            .mapToLong(sample -> Objects.requireNonNull(sample.get(resource)))
            .sorted()
            .toArray();
    return sorted[sorted.length / 2];
  }
}
