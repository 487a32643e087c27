package io.tidemark.raftcore.ratis.election;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.ratis.election.ElectionSchedule.Origin;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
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
final class ElectionScheduleTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(400);

  @TempDir Path directory;

  @AfterEach
  void disableFailpoints() {
    List.of(Failpoint.values()).forEach(Failpoint::disable);
  }

  /**
   * The first seed begins with an unfinished snapshot on the first member, and the second with a
   * slow learner and a voter that is added before it runs.
   */
  @ParameterizedTest
  @CsvSource({"GROWN_FROM_ONE, 3, 75", "RESTORED, 5, 171"})
  void anyMajorityCommits(Origin origin, int voters, long seed) {
    run(origin, voters, Long.getLong("election.seed", seed), 3);
  }

  @Tag("long")
  @RepeatedTest(12)
  void anyMajorityCommitsWithFreshSeeds(RepetitionInfo repetition) {
    int n = repetition.getCurrentRepetition();
    run(
        Origin.values()[n % 3],
        3 + n % 2 * 2,
        Long.getLong("election.seed", System.nanoTime()),
        18);
  }

  private void run(Origin origin, int voters, long seed, int rounds) {
    System.out.println("election.seed=" + seed + " with " + voters + " voters, " + origin);
    int initialMembers = origin == Origin.GROWN_FROM_ONE ? 1 : voters;
    try (ToyCluster cluster = new ToyCluster(directory, initialMembers, ELECTION_TIMEOUT)) {
      ElectionSchedule schedule =
          new ElectionSchedule(cluster, origin, voters, seed, ELECTION_TIMEOUT);
      for (int round = 0; round < rounds; round++) {
        schedule.runRound();
      }
    }
  }
}
