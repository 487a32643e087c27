package io.tidemark.raftcore.ratis.election;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that any majority of the voters commits an entry, whatever has happened before. {@code
 * -Delection.seed=N} repeats the draws of an {@link ElectionSchedule}; its timing varies.
 */
@Timeout(600)
final class ElectionSimulationTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(400);

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"3, 35", "5, 2"})
  void anyMajorityCommits(int voters, long seed) {
    run(voters, Long.getLong("election.seed", seed), 6);
  }

  @Tag("long")
  @RepeatedTest(12)
  void anyMajorityCommitsWithFreshSeeds(RepetitionInfo repetition) {
    run(
        3 + repetition.getCurrentRepetition() % 2 * 2,
        Long.getLong("election.seed", System.nanoTime()),
        18);
  }

  private void run(int voters, long seed, int rounds) {
    System.out.println("election.seed=" + seed + " with " + voters + " voters");
    try (ToyCluster cluster =
        new ToyCluster(directory, voters, ToyCluster.SMALL_LIMITS, ELECTION_TIMEOUT)) {
      ElectionSchedule schedule = new ElectionSchedule(cluster, seed, ELECTION_TIMEOUT);
      for (int round = 0; round < rounds; round++) {
        schedule.runRound();
      }
    }
  }
}
