package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a read replica differs from a listener of Ratis. */
@Timeout(120)
@Tag("slow")
final class ReadReplicaProgressTest {
  @TempDir Path directory;

  @Test
  void forgetsASilentLeader() {
    try (ToyCluster cluster = new ToyCluster(directory, 1).startAll()) {
      addReadReplica(cluster);
      cluster.committedIndex(1);
      assertEquals(cluster.peerId(0), cluster.leadership(1).leader());

      cluster.abort(0);

      ToyCluster.await(
          "the replica to have no leader", () -> cluster.leadership(1).leader() == null);
    }
  }

  private static void addReadReplica(ToyCluster cluster) {
    Set<Long> replicas = Set.of(cluster.id(cluster.startNewNode()));
    cluster.runningNodes().forEach(i -> cluster.log(i).group().setReadReplicas(replicas));
    cluster.configure(Set.of(0), Set.of(1));
  }
}
