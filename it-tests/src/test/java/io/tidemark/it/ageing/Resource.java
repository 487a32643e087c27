package io.tidemark.it.ageing;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.DataDirInspector;
import java.util.EnumMap;
import java.util.Map;

/**
 * What a member holds. Each may vary by its slack, which covers what is bounded but comes and goes.
 */
enum Resource {
  /** Without the cache of recent events. The slack is for the cached entries of the Raft log. */
  HEAP_KIB(8 << 10),
  /** Without RocksDB's block cache and memtables. The slack is for compiled code. */
  NATIVE_KIB(24 << 10),
  /** The pools start threads on demand, and end them after an idle minute. */
  THREADS(40),
  DESCRIPTORS(48),
  /**
   * A member keeps up to 16 small files in a column family, each again in its snapshot, and 64
   * small segments.
   */
  FILES(128),
  /** A member keeps up to 64 MiB of log, and 32 MiB of compacted history. */
  DISK_KIB(96 << 10),
  /** Some series appear with their first sample. */
  SERIES(60),
  /** For {@link #sendFixedRequests}. A column family keeps up to 1,024 tombstones. */
  VISITED_ROWS(4_096);

  private static final String ROWS = "tidemark_store_visited_rows_total";

  final long slack;

  Resource(long slack) {
    this.slack = slack;
  }

  static Map<Resource, Long> measure(AgeingCluster cluster, int member) {
    long rowsBefore = cluster.processes.metrics(member).get(ROWS);
    sendFixedRequests(cluster.root(member));
    MemberMetrics metrics = cluster.processes.metrics(member);
    long heap = cluster.processes.member(member).liveHeapBytes();
    DataDirInspector directory = DataDirInspector.of(cluster.processes, member);

    Map<Resource, Long> usage = new EnumMap<>(Resource.class);
    usage.put(HEAP_KIB, (heap - metrics.get("tidemark_watch_ring_bytes")) >> 10);
    long resident = metrics.get("process_resident_memory_bytes");
    usage.put(NATIVE_KIB, (resident - metrics.get("tidemark_store_memory_bytes")) >> 10);
    usage.put(THREADS, metrics.get("jvm_threads_current"));
    usage.put(DESCRIPTORS, metrics.get("process_open_fds"));
    usage.put(FILES, directory.fileCount());
    usage.put(DISK_KIB, directory.sizeBytes() >> 10);
    usage.put(SERIES, (long) metrics.names().size());
    usage.put(VISITED_ROWS, metrics.get(ROWS) - rowsBefore);
    return usage;
  }

  @SuppressWarnings("CheckReturnValue") // a blocking stub throws if its call fails
  private static void sendFixedRequests(MemberClient client) {
    RangeRequest.Builder page =
        RangeRequest.newBuilder()
            .setKey(copyFromUtf8("k"))
            .setRangeEnd(copyFromUtf8("l"))
            .setLimit(10);
    long revision = client.range(page.build()).orThrow().getHeader().getRevision();
    client.range(page.setRevision(revision - 1).build()); // unless auto-compaction has passed it
    client.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance());
    client.memberList().orThrow();
  }
}
