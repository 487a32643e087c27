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
  private static final String LEADER = "server.impl.LeaderStateImpl";
  private static final RatisReflection LEADS = RatisReflection.method(LEADER, "isRunning");
  private static final RatisReflection COUNT = RatisReflection.method(LEADER, "updateCommit");
  private static final RatisReflection TRANSFER =
      RatisReflection.method("server.impl.RaftServerImpl", "getTransferLeadership");
  private static final RatisReflection HANDS_OVER =
      RatisReflection.method("server.impl.TransferLeadership", "isSteppingDown");

  private InlineCommitAdvancer() {}

  /** A follower has confirmed more of the log. Thread: network. */
  public static void onMatch(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (leader.isFollowerBootstrapping(follower)
        || (boolean) HANDS_OVER.call(TRANSFER.call(division))
        || !counted(division, leader, follower)) {
      leader.onFollowerSuccessAppendEntries(follower);
    }
  }

  private static boolean counted(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (follower.getMatchIndex() <= division.getRaftLog().getLastCommittedIndex()) {
      return true;
    }
    if (!isSettled(division)) {
      return false;
    }
    synchronized (division) {
      if (!isSettled(division) || !(boolean) LEADS.call(leader)) {
        return false;
      }
      COUNT.call(leader);
      return true;
    }
  }

  /**
   * Whether the configuration is committed and has this member in it. Who commits one may start and
   * stop threads, or sleep with the lock and close the server.
   */
  private static boolean isSettled(RaftServer.Division division) {
    RaftConfiguration configuration = division.getRaftConf();
    return configuration.getLogEntryIndex() <= division.getRaftLog().getLastCommittedIndex()
        && configuration.getPeer(division.getId()) != null;
  }
}
