package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.SHORT_TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a failover ends while messages and fsyncs each take almost an election timeout. Delays
 * are in percent of that timeout.
 */
@Timeout(120)
@Tag("slow")
final class SlowElectionTest {
  private static final int MAX_ELECTIONS = 6;

  @TempDir Path directory;

  @ParameterizedTest(name = "{0} voters, of which {1} fail and {2} have fsyncs of {3}%; links {4}%")
  @CsvSource("3, 1, 2, 70, 30")
  void leaderIsElected(int voters, int failed, int slowDisks, int fsyncDelay, int linkDelay) {
    try (ToyCluster cluster = new ToyCluster(directory, voters, SHORT_TIMEOUT)) {
      ToyNetwork network = cluster.useNetwork();
      int leader = cluster.startAll().awaitLatestLeader();
      long term = cluster.leadership(leader).term();
      for (int i = 0; i < slowDisks; i++) {
        cluster.delayFsyncs((leader + failed + i) % voters, percent(fsyncDelay));
      }
      network.delay(percent(linkDelay));

      for (int i = 0; i < failed; i++) {
        network.isolate((leader + i) % voters);
      }

      int survivor = (leader + failed) % voters;
      await(
          "an entry of a new leader", () -> cluster.stateMachine(survivor).applied().term() > term);
      long elections = cluster.leadership(survivor).term() - term;
      assertTrue(elections <= MAX_ELECTIONS, () -> elections + " elections");
      assertEquals(1, cluster.append(survivor, "v"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Tag("long")
  @ParameterizedTest(name = "{0} voters, of which {1} fail and {2} have fsyncs of {3}%; links {4}%")
  @CsvSource({
    "3, 1, 2, 90, 90",
    "3, 1, 2, 90, 0",
    "3, 1, 1, 90, 0",
    "3, 1, 0, 0, 90",
    "3, 1, 1, 90, 50",
    "5, 1, 4, 90, 90",
    "5, 1, 2, 90, 0",
    "5, 1, 2, 90, 90",
    "5, 2, 1, 90, 0",
    "5, 2, 2, 90, 90",
    "5, 2, 3, 50, 50"
  })
  void leaderIsElectedWhicheverPartIsSlow(
      int voters, int failed, int slowDisks, int fsyncDelay, int linkDelay) {
    leaderIsElected(voters, failed, slowDisks, fsyncDelay, linkDelay);
  }

  private static Duration percent(int percent) {
    return SHORT_TIMEOUT.multipliedBy(percent).dividedBy(100);
  }
}
