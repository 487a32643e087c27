package io.tidemark.raftcore.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the nodes in one JVM do not share Ratis's metrics or leave them behind. */
@Timeout(120)
@Tag("slow")
final class TidemarkMetricRegistriesTest {
  private static final Duration NO_ELECTION = Duration.ofSeconds(50);

  @TempDir Path directory;

  @Test
  void eachNodeCountsItsOwnEntries() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3, NO_ELECTION);
        FakeRaftPeer toFirst = new FakeRaftPeer(cluster, 2, 1, 0);
        FakeRaftPeer toSecond = new FakeRaftPeer(cluster, 2, 1, 1)) {
      List.of(0, 1).forEach(cluster::start);
      assertEquals(2, toFirst.append(0, 0, 2).get().getMatchIndex());
      assertEquals(4, toSecond.append(0, 0, 4).get().getMatchIndex());

      assertEquals(3, cluster.counter(0, "ratis.log_worker.appendEntryCount"));
      assertEquals(5, cluster.counter(1, "ratis.log_worker.appendEntryCount"));
    }
  }

  @Test
  void closingDropsTheRegistriesThatRatisHasNotReleased() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, NO_ELECTION)) {
      List.of(0, 1).forEach(cluster::start);
      Set<MetricRegistryInfo> ofOtherNode = registries(cluster.peerId(1));
      assertFalse(ofOtherNode.isEmpty());
      // A second reference has the effect of a close that fails before it releases the first.
      registries(cluster.peerId(0)).forEach(MetricRegistries.global()::create);

      cluster.stop(0);

      assertEquals(Set.of(), registries(cluster.peerId(0)));
      assertEquals(ofOtherNode, registries(cluster.peerId(1)));
    }
  }

  private static Set<MetricRegistryInfo> registries(String peerId) {
    return MetricRegistries.global().getMetricRegistryInfos().stream()
        .filter(info -> info.getPrefix().startsWith(peerId))
        .collect(Collectors.toSet());
  }
}
