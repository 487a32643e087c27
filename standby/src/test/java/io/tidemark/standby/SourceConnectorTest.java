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

  /** The three letters are the members after the first load: right, wiped or down. */
  @ParameterizedTest
  @CsvSource({"WRR, false", "RWW, false", "WDD, false", "DWR, false", "WWD, true", "WWW, true"})
  void onlyAMajorityWithAnotherHistoryHaltsAStandby(String members, boolean halts) {
    SimulatedThreads threads = new SimulatedThreads();
    SimulatedNetwork network = new SimulatedNetwork(threads, new Random(1));
    ModelEtcd right = new ModelEtcd("3.7.5");
    IntStream.range(0, 5).forEach(i -> right.put("key", "", 0));
    StringBuilder current = new StringBuilder("RRR");
    Source source =
        new Source() {
          @Override
          public List<String> urls() {
            return List.of("0", "1", "2");
          }

          @Override
          public SourceMember dial(String url, int round) {
            return switch (current.charAt(Integer.parseInt(url))) {
              case 'R' -> new SimulatedSource(right, network, threads);
              case 'W' -> new SimulatedSource(new ModelEtcd("3.7.5"), network, threads);
              default -> throw Status.UNAVAILABLE.asRuntimeException();
            };
          }
        };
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
