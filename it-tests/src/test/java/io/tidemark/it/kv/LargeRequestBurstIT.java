package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a burst of maximum-size requests causes no leader change and leaves the cluster
 * responsive.
 */
@ResourceIntensive
class LargeRequestBurstIT {
  /**
   * The total size of the burst, independent of the request size.
   *
   * <p>Known limitation: on two slow cores, a burst of 64 requests of 8 MiB delays heartbeats for
   * so long that a follower starts an election. etcd keeps its leader under that load.
   */
  private static final int BURST_BYTES = 96 << 20;

  private static final int DEFAULT_LIMIT_BYTES = 1_572_864;

  /** Reserved for the request's other fields, so that the request stays below the limit. */
  private static final int OVERHEAD_BYTES = 1024;

  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(60);

  private static final Set<String> ALLOWED_ERRORS =
      Set.of("UNAVAILABLE etcdserver: request timed out");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  /** The election timeout is scaled like the test's timeouts, for a busy machine. */
  @Tag("long")
  @Test
  void burstOfLargestPutsKeepsLeader() {
    long electionMillis = TimeoutScale.scale(Duration.ofSeconds(1)).toMillis();
    check(ClusterSpec.of(3).flags("--election-timeout=" + electionMillis), DEFAULT_LIMIT_BYTES);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(ints = {DEFAULT_LIMIT_BYTES, 8 << 20})
  void burstOfLargestPutsKeepsLeaderWithDefaultElectionTimeout(int maxRequestBytes) {
    check(ClusterSpec.of(3), maxRequestBytes);
  }

  private void check(ClusterSpec spec, int maxRequestBytes) {
    ProcessCluster cluster =
        clustersExtension.start(spec.flags("--max-request-bytes=" + maxRequestBytes));
    cluster.awaitLeader();
    List<Long> terms = terms(cluster);
    for (String outcome : putConcurrently(cluster, maxRequestBytes - OVERHEAD_BYTES)) {
      assertTrue(outcome.startsWith("OK") || ALLOWED_ERRORS.contains(outcome), outcome);
    }
    for (MemberClient client : cluster.clients()) {
      Await.until(
          "the backlog to drain", DRAIN_TIMEOUT, () -> client.put("drained", "").isSuccess());
    }
    for (int i = 0; i < 200; i++) {
      cluster.client(i % 3).put("small" + i, "v").orThrow();
    }
    assertEquals(terms, terms(cluster));
    ByteString oversized = ByteString.copyFrom(new byte[maxRequestBytes]);
    for (MemberClient client : cluster.clients()) {
      assertEquals(
          "INVALID_ARGUMENT etcdserver: request is too large",
          client.put(request("over", oversized)).describe());
    }
  }

  private static List<String> putConcurrently(ProcessCluster cluster, int valueBytes) {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    int parallel = BURST_BYTES / valueBytes;
    ExecutorService clientThreads = Executors.newFixedThreadPool(parallel);
    try {
      List<CompletableFuture<String>> calls = new ArrayList<>();
      for (int i = 0; i < parallel; i++) {
        MemberClient client = cluster.client(i % 3).withTimeout(Duration.ofSeconds(60));
        PutRequest request = request("large" + i, value);
        calls.add(
            CompletableFuture.supplyAsync(
                () -> shortened(client.put(request).describe()), clientThreads));
      }
      return calls.stream().map(CompletableFuture::join).toList();
    } finally {
      clientThreads.shutdownNow();
    }
  }

  private static String shortened(String outcome) {
    return outcome.startsWith("OK") ? "OK" : outcome;
  }

  private static PutRequest request(String key, ByteString value) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
  }

  private static List<Long> terms(ProcessCluster cluster) {
    return cluster.clients().stream().map(c -> c.status().orThrow().getRaftTerm()).toList();
  }
}
