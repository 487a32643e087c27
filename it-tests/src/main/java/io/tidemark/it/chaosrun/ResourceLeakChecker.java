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
  private static final Duration COLLECTION = Duration.ofSeconds(30);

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

  private final List<List<Map<Resource, Long>>> byMember = new ArrayList<>();

  /** Looks at every member; each collects its garbage first. Blocks for some seconds. */
  void look(ProcessCluster cluster) {
    for (int member = 0; member < cluster.size(); member++) {
      if (byMember.size() <= member) {
        byMember.add(new ArrayList<>());
      }
      collectGarbage(cluster.member(member));
      MemberMetrics metrics = cluster.metrics(member);
      Map<Resource, Long> now = new EnumMap<>(Resource.class);
      // Both have a bound of their own, which half an hour may not reach.
      long ring = metrics.get("tidemark_watch_ring_bytes");
      long store = metrics.get("tidemark_store_memory_bytes");
      now.put(Resource.HEAP, metrics.get("jvm_memory_used_bytes{area=\"heap\"}") - ring);
      now.put(Resource.RESIDENT, metrics.get("process_resident_memory_bytes") - ring - store);
      now.put(Resource.THREADS, metrics.get("jvm_threads_current"));
      now.put(Resource.FILES, metrics.get("process_open_fds"));
      now.put(Resource.DISK, DataDirInspector.of(cluster, member).bytes());
      byMember.get(member).add(now);
    }
  }

  private static void collectGarbage(MemberProcess member) {
    try {
      Path java = Path.of("/proc/" + member.pid() + "/exe").toRealPath();
      String jcmd = java.resolveSibling("jcmd").toString();
      ExternalCommand.of(jcmd, Long.toString(member.pid()), "GC.run").run(COLLECTION);
    } catch (IOException e) {
      throw new UncheckedIOException("no JDK to be found for " + member.spec().name(), e);
    }
  }

  /** A line for each member and thing held, with what grew marked; tells whether nothing did. */
  boolean judge(List<String> lines) {
    boolean flat = true;
    for (int member = 0; member < byMember.size(); member++) {
      List<Map<Resource, Long>> looks = byMember.get(member);
      int third = looks.size() / 3;
      if (third == 0) {
        lines.add("too short to tell what grows");
        return false;
      }
      for (Resource held : Resource.values()) {
        long first = median(looks.subList(0, third), held);
        long before = median(looks.subList(third, 2 * third), held);
        long after = median(looks.subList(2 * third, looks.size()), held);
        boolean grew = after > before + before / 100 + held.slack;
        flat &= !grew;
        lines.add(
            String.format(
                Locale.ROOT,
                "m%d %-8s %,14d %,14d %,14d%s",
                member,
                held.name().toLowerCase(Locale.ROOT),
                first,
                before,
                after,
                grew ? "  GREW" : ""));
      }
    }
    return flat;
  }

  private static long median(List<Map<Resource, Long>> looks, Resource held) {
    long[] sorted = looks.stream().mapToLong(look -> look.get(held)).sorted().toArray();
    return sorted[sorted.length / 2];
  }
}
