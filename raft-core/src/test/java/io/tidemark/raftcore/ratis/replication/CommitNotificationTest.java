package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that followers receive the commit index quickly and with few extra messages. */
@Tag("slow")
class CommitNotificationTest {
  private static final int PROPOSALS = 60;

  /** An idle leader sends a heartbeat every tenth of this timeout. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

  @TempDir Path directory;

  @Test
  void sendsAtMostOneCommitNotificationPerFollowerAndEntry() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.append(leader, "first");
      long startNanos = System.nanoTime();
      for (int n = 0; n < PROPOSALS; n++) {
        int lines = cluster.append(leader, "v" + n);
        for (int i = 0; i < 3; i++) {
          cluster.awaitLines(i, lines);
        }
      }
      long elapsedMillis = millisSince(startNanos);
      assertTrue(
          elapsedMillis < PROPOSALS * ELECTION_TIMEOUT.toMillis() / 40,
          "took " + elapsedMillis + " ms");

      // Write without waiting for the followers, so that one of them always lags slightly.
      for (int n = 0; n < 10 * PROPOSALS; n++) {
        cluster.append(leader, "w" + n);
      }
      long notifications = notifications(cluster, leader);
      long entries = 1 + cluster.stateMachine(leader).applied().index();
      assertTrue(
          notifications >= PROPOSALS && notifications <= 2 * entries,
          notifications + " notifications for " + entries + " entries");
    }
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  /** Returns the number of commit notifications sent to both followers. */
  private static long notifications(ToyCluster cluster, int leader) {
    long all = 0;
    for (int i = 0; i < 3; i++) {
      if (i != leader) {
        all +=
            cluster.counter(leader, "ratis.log_appender." + cluster.peerId(i) + "_commit_notices");
      }
    }
    return all;
  }
}
