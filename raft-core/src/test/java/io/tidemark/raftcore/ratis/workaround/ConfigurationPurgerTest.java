package io.tidemark.raftcore.ratis.workaround;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
final class ConfigurationPurgerTest {
  @Test
  void keepsTwoConfigurationsAndTheFollowersOfTheCurrentOne(@TempDir Path directory) {
    try (ToyCluster cluster = new ToyCluster(directory, 2, Duration.ofSeconds(2)).startAll()) {
      int leader = cluster.awaitLatestLeader();
      Set<Integer> voters = Set.of(0, 1);
      for (int i = 0; i < 4; i++) {
        cluster.configure(voters, Set.of(cluster.allocateNode()));
        cluster.configure(voters, Set.of());
      }
      cluster.append(leader, "before");

      RaftServer.Division division = RatisInternals.division(cluster.node(leader));
      ConfigurationPurger.purge(division, id -> true);

      assertEquals(2, ConfigurationPurger.configurations(division).size());
      assertEquals(
          Set.of(cluster.peerId(1 - leader)),
          ConfigurationPurger.followers(division).orElseThrow().keySet().stream()
              .map(Object::toString)
              .collect(toSet()));
      cluster.append(leader, "after");
      cluster.awaitLines(1 - leader, 2);
    }
  }
}
