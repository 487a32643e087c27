package io.tidemark.raftcore.replication;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Followers hear of a commit soon, and for few messages. */
class CommitNotificationTest {
  private static final int PUTS = 60;

  /** Left to itself, the leader sends a heartbeat each tenth of it. */
  private static final Duration ELECTION = Duration.ofSeconds(4);

  @TempDir Path directory;

  @Test
  void aPutCostsEachFollowerOneNoticeAtMost() throws Exception {
    RaftLimits limits = RaftLimits.defaults(1 << 20);
    try (TestCluster cluster = new TestCluster(directory, 3, limits, ELECTION).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.putNow(leader, "first", "v");
      long began = System.nanoTime();
      for (int n = 0; n < PUTS; n++) {
        long revision = cluster.putNow(leader, "k", "v" + n);
        for (int i = 0; i < 3; i++) {
          cluster.awaitRevision(i, revision);
        }
      }
      long told = millisSince(began);
      assertTrue(told < PUTS * ELECTION.toMillis() / 40, "took " + told + " ms");

      // One follower is always a little late.
      for (int n = 0; n < 10 * PUTS; n++) {
        cluster.putNow(leader, "k", "w" + n);
      }
      long notices = notices(cluster, leader);
      long entries = 1 + cluster.member(leader).status().appliedIndex();
      assertTrue(notices >= PUTS && notices <= 2 * entries, notices + " for " + entries);
    }
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  /** To both followers. */
  private static long notices(TestCluster cluster, int leader) {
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
