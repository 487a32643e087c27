package io.tidemark.member.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.RaftLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that followers receive the commit index quickly and with few extra messages. */
class CommitNotificationTest {
  private static final int PUTS = 60;

  /** An idle leader sends a heartbeat every tenth of this timeout. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

  @TempDir Path directory;

  @Test
  void sendsAtMostOneCommitNotificationPerFollowerAndPut() throws Exception {
    RaftLimits limits = RaftLimits.defaults(1 << 20);
    try (TestCluster cluster = new TestCluster(directory, 3, limits, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.putSync(leader, "first", "v");
      long startNanos = System.nanoTime();
      for (int n = 0; n < PUTS; n++) {
        long revision = cluster.putSync(leader, "k", "v" + n);
        for (int i = 0; i < 3; i++) {
          cluster.awaitRevision(i, revision);
        }
      }
      long elapsedMillis = millisSince(startNanos);
      assertTrue(
          elapsedMillis < PUTS * ELECTION_TIMEOUT.toMillis() / 40, "took " + elapsedMillis + " ms");

      // Write without waiting for the followers, so that one of them always lags slightly.
      for (int n = 0; n < 10 * PUTS; n++) {
        cluster.putSync(leader, "k", "w" + n);
      }
      long notifications = notifications(cluster, leader);
      long entries = 1 + cluster.member(leader).status().appliedIndex();
      assertTrue(
          notifications >= PUTS && notifications <= 2 * entries,
          notifications + " notifications for " + entries + " entries");
    }
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  /** Returns the number of commit notifications sent to both followers. */
  private static long notifications(TestCluster cluster, int leader) {
    long all = 0;
    for (int i = 0; i < 3; i++) {
      if (i != leader) {
        all +=
            cluster.counter(
                leader,
                "ratis.log_appender."
                    + Long.toHexString(cluster.member(i).status().memberId())
                    + "_commit_notices");
      }
    }
    return all;
  }
}
