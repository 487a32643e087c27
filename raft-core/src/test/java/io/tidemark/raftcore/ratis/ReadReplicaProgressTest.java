package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the two ways in which a read replica differs from a listener of Ratis. */
@Timeout(120)
@Tag("slow")
final class ReadReplicaProgressTest {
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

  @TempDir Path directory;

  @Test
  void entersTheConfigurationBeforeItHasCaughtUp() throws Exception {
    CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    try (ToyCluster cluster = new ToyCluster(directory, 1).startAll()) {
      cluster.append(0, "a");
      CodeInjectionForTesting.put(LOG_WORKER, (local, remote, args) -> resumed.join());
      try {
        addReadReplica(cluster);
        assertEquals(Map.of(cluster.peerId(1), -1L), cluster.node(0).matchIndexes());
      } finally {
        CodeInjectionForTesting.remove(LOG_WORKER);
        resumed.complete(true);
      }
      assertEquals(List.of("a"), cluster.read(1));
    }
  }

  @Test
  void forgetsASilentLeader() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 1).startAll()) {
      addReadReplica(cluster);
      cluster.committedIndex(1);
      assertEquals(cluster.peerId(0), cluster.node(1).leader());

      cluster.abort(0);

      ToyCluster.await("the replica to have no leader", () -> cluster.node(1).leader() == null);
    }
  }

  private static void addReadReplica(ToyCluster cluster) throws Exception {
    Set<Long> replicas = Set.of(cluster.id(cluster.startNewNode()));
    cluster.runningNodes().forEach(i -> cluster.node(i).setReadReplicas(replicas));
    assertTrue(
        cluster
            .node(0)
            .group()
            .setConfiguration(Set.of(cluster.id(0)), replicas)
            .get(20, TimeUnit.SECONDS));
  }
}
