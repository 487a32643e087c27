package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;

/**
 * Has Ratis's leader count confirmations on the thread that read one, by its own rule and under its
 * own lock. It would wake a thread for that, which wakes the network's again to tell the followers.
 */
public final class InlineCommitAdvancer {
  private static final String LEADER_STATE_CLASS = "server.impl.LeaderStateImpl";
  private static final RatisReflection IS_RUNNING =
      RatisReflection.method(LEADER_STATE_CLASS, "isRunning");
  private static final RatisReflection UPDATE_COMMIT =
      RatisReflection.method(LEADER_STATE_CLASS, "updateCommit");
  private static final RatisReflection GET_TRANSFER_LEADERSHIP =
      RatisReflection.method("server.impl.RaftServerImpl", "getTransferLeadership");
  private static final RatisReflection IS_STEPPING_DOWN =
      RatisReflection.method("server.impl.TransferLeadership", "isSteppingDown");

  private InlineCommitAdvancer() {}

  /** A follower has confirmed more of the log. Thread: network. */
  public static void onMatchIndexAdvanced(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (leader.isFollowerBootstrapping(follower)
        || (boolean) IS_STEPPING_DOWN.invoke(GET_TRANSFER_LEADERSHIP.invoke(division))
        || !tryAdvanceCommit(division, leader, follower)) {
      leader.onFollowerSuccessAppendEntries(follower);
    }
  }

  private static boolean tryAdvanceCommit(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (follower.getMatchIndex() <= division.getRaftLog().getLastCommittedIndex()) {
      return true;
    }
    if (!isConfigurationStable(division)) {
      return false;
    }
    synchronized (division) {
      if (!isConfigurationStable(division) || !(boolean) IS_RUNNING.invoke(leader)) {
        return false;
      }
      UPDATE_COMMIT.invoke(leader);
      return true;
    }
  }

  /**
   * Whether the configuration is committed and has this member in it. Who commits one may start and
   * stop threads, or sleep with the lock and close the server.
   */
  private static boolean isConfigurationStable(RaftServer.Division division) {
    RaftConfiguration configuration = division.getRaftConf();
    return configuration.getLogEntryIndex() <= division.getRaftLog().getLastCommittedIndex()
        && configuration.getPeer(division.getId()) != null;
  }
}
