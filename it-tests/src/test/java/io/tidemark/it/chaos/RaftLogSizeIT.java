package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that with default settings the Raft log on disk stays bounded under sustained load, even
 * while a member is down. That member then catches up from a snapshot.
 */
@Tag("long")
@ResourceIntensive
class RaftLogSizeIT {
  private static final long MAX_LOG_BYTES = 600L << 20;

  /** The 1.5 million small puts take up to 20 minutes on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(40);

  /** Several times the log's size bound. */
  private static final long WRITTEN_BYTES = 1_500L << 20;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Timeout(value = 1, unit = TimeUnit.HOURS)
  @ParameterizedTest(name = "values of {0} bytes, {1} clients")
  @CsvSource({"65536, 16", "1048576, 4", "1024, 128"})
  void logStaysBoundedWhileMemberIsDown(int valueBytes, int writers) {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--quota-backend-bytes=17179869184"));
    int downMember = cluster.otherThan(cluster.awaitLeader());
    cluster.kill(downMember);
    List<Integer> alive = List.copyOf(cluster.allBut(downMember));
    cluster.awaitLeader(cluster.allBut(downMember));
    List<MemberClient> clients = alive.stream().map(cluster::client).toList();
    long[] maxLogBytes = new long[1];
    long puts = WRITTEN_BYTES / valueBytes;
    long written;
    try (UniqueKeyWriters load = UniqueKeyWriters.start("log", clients, writers, valueBytes)) {
      Await.until(
          puts + " puts",
          TIMEOUT,
          () -> {
            for (int member : alive) {
              MemberMetrics metrics = cluster.metrics(member);
              maxLogBytes[0] = Math.max(maxLogBytes[0], metrics.get("tidemark_raft_log_bytes"));
            }
            return load.acknowledgedCount() >= puts;
          });
      written = load.stop().size();
    }
    System.out.printf(
        "%d puts of %d bytes: log of at most %d MiB%n", written, valueBytes, maxLogBytes[0] >> 20);
    for (int member : alive) {
      MemberMetrics metrics = cluster.metrics(member);

      assertTrue(metrics.get("tidemark_snapshot_checkpoints_total") >= 3);
    }
    assertTrue(maxLogBytes[0] <= MAX_LOG_BYTES, () -> maxLogBytes[0] + " bytes of log");
    // The store is over a gigabyte, so transferring and hashing it exceeds the default timeouts.
    cluster.member(downMember).start();
    cluster.member(downMember).awaitReadyLine(TIMEOUT);
    cluster.awaitServing(downMember);
    assertEquals(1, cluster.metrics(downMember).get("tidemark_snapshot_installs_total"));
    long revision = cluster.client(downMember).get("health").orThrow().getHeader().getRevision();
    Await.until(
        "all members to catch up",
        TIMEOUT,
        () ->
            cluster.clients().stream()
                .allMatch(client -> ReplicaStates.localRevision(client) >= revision));
    List<Integer> hashes =
        cluster.clients().stream()
            .map(client -> client.withTimeout(TIMEOUT).hashKv(revision).orThrow().getHash())
            .toList();
    assertEquals(List.of(hashes.get(0), hashes.get(0), hashes.get(0)), hashes);
  }
}
