package io.tidemark.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.statemachine.standby.Standby;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a leader's tasks on a source whose URLs lead to members with different histories. */
final class SourceConnectorTest {
  @TempDir Path directory;

  /**
   * Returns a source with a URL for each letter: a right member, a wiped one, or one that is down.
   */
  private static Source source(CharSequence members, SimulatedSource right) {
    return new Source() {
      @Override
      public List<String> urls() {
        return IntStream.range(0, members.length()).mapToObj(Integer::toString).toList();
      }

      @Override
      public SourceMember dial(String url, int round) {
        return switch (members.charAt(Integer.parseInt(url))) {
          case 'R' -> right;
          case 'W' -> new SimulatedSource(new ModelEtcd("3.7.5"), right.network(), right.threads());
          default -> throw Status.UNAVAILABLE.asRuntimeException();
        };
      }
    };
  }

  @ParameterizedTest
  @CsvSource({"WDD, false", "DRR, true", "DR, true"})
  void theFirstLoadWaitsForHalfOfTheUrls(String members, boolean loads) {
    SimulatedThreads threads = new SimulatedThreads();
    SimulatedNetwork network = new SimulatedNetwork(threads, new Random(1));
    Source source = source(members, new SimulatedSource(new ModelEtcd("3.7.5"), network, threads));
    try (SimulatedStandby cluster = new SimulatedStandby(directory, threads, network);
        threads) {
      threads.run(() -> {
        new LeaderTasks(cluster, source).all().forEach(threads::start);
        assertEquals(loads, threads.await(() -> cluster.hasReached(1), Duration.ofMinutes(1)));
      });
    }
  }

  /** The three letters are the members after the first load. */
  @ParameterizedTest
  @CsvSource({"WRR, false", "RWW, false", "WDD, false", "DWR, false", "WWD, true", "WWW, true"})
  void onlyAMajorityWithAnotherHistoryHaltsAStandby(String members, boolean halts) {
    SimulatedThreads threads = new SimulatedThreads();
    SimulatedNetwork network = new SimulatedNetwork(threads, new Random(1));
    ModelEtcd right = new ModelEtcd("3.7.5");
    IntStream.range(0, 5).forEach(i -> right.put("key", "", 0));
    StringBuilder current = new StringBuilder("RRR");
    Source source = source(current, new SimulatedSource(right, network, threads));
    try (SimulatedStandby cluster = new SimulatedStandby(directory, threads, network);
        threads) {
      threads.run(() -> {
        new LeaderTasks(cluster, source).all().forEach(threads::start);
        assertTrue(threads.await(() -> cluster.hasReached(6), Duration.ofMinutes(1)));
        current.replace(0, 3, members);
        network.loseSource(Duration.ofSeconds(2)); // ends all connections
        right.put("key", "", 0);
        threads.pause(Duration.ofMinutes(5));
        assertEquals(halts, cluster.standby() instanceof Standby.Halted);
        assertEquals(members.contains("R"), cluster.hasReached(7));
      });
    }
  }
}
