package io.tidemark.it.chaosrun;

import io.tidemark.it.client.MemberMetrics;
import io.tidemark.it.harness.DataDirInspector;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.MemberProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * What members that are never ended hold, taken again and again during a run. It is flat when the
 * last third of the run needs no more than the second; the first is for getting warm. One thread.
 */
final class ResourceLeakChecker {
  private static final Duration GC_TIMEOUT = Duration.ofSeconds(30);

  /** What may grow without being a leak: a hundredth of it, and this much. */
  private enum Resource {
    /** Bytes after a full collection. */
    HEAP(6L << 20),
    /** Bytes of memory in all, heap and everything else. */
    RESIDENT(24L << 20),
    THREADS(4),
    FILES(12),
    /** Bytes of the data directory; log and store go up and down by their thresholds. */
    DISK(32L << 20);

    final long slack;

    Resource(long slack) {
      this.slack = slack;
    }
  }

  private final List<List<Map<Resource, Long>>> samplesByMember = new ArrayList<>();

  /** Looks at every member; each collects its garbage first. Blocks for some seconds. */
  void sample(ProcessCluster cluster) {
    for (int member = 0; member < cluster.size(); member++) {
      if (samplesByMember.size() <= member) {
        samplesByMember.add(new ArrayList<>());
      }
      collectGarbage(cluster.member(member));
      MemberMetrics metrics = cluster.metrics(member);
      Map<Resource, Long> usage = new EnumMap<>(Resource.class);
      // Both have a bound of their own, which half an hour may not reach.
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
      throw new UncheckedIOException("no JDK to be found for " + member.spec().name(), e);
    }
  }

  /** A line for each member and thing held, with what grew marked; tells whether nothing did. */
  boolean check(List<String> lines) {
    boolean noLeaks = true;
    for (int member = 0; member < samplesByMember.size(); member++) {
      List<Map<Resource, Long>> samples = samplesByMember.get(member);
      int third = samples.size() / 3;
      if (third == 0) {
        lines.add("too short to tell what grows");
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
    long[] sorted = samples.stream().mapToLong(sample -> sample.get(resource)).sorted().toArray();
    return sorted[sorted.length / 2];
  }
}
