package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Puts right what Ratis's leader believes of members that came to it while it led.
 *
 * <p>It only counts voters as caught up, and only those that came as such: a learner never is, nor
 * is it when it gets its vote, nor a member whose appender was restarted. So it tells a promoted
 * one for ever that it is still being set up, and such a member neither votes nor stands; it waits
 * for a learner that is down before it takes in anybody else; and when that fails, it stops sending
 * to all of them. Thread-safe.
 */
public final class FollowerProgressFix {
  private static final RatisReflection CATCH_UP =
      RatisReflection.method("server.impl.FollowerInfoImpl", "catchUp");

  private final RaftServer.Division division;

  public FollowerProgressFix(RaftServer.Division division) {
    this.division = division;
  }

  /** Whether a member has a vote, in the newest configuration or the one it replaces. */
  public boolean isVoter(RaftPeerId id) {
    return division.getRaftConf().getPeer(id, RaftPeerRole.FOLLOWER) != null;
  }

  /**
   * Lets the appender of a member that is in the configuration already begin at the end of the log,
   * like that of a new leader; the member then tells what it lacks. Ratis makes an appender anew
   * when the last one failed, and would have it send a whole snapshot first.
   */
  public void resumeAtLogEnd(FollowerInfo follower) {
    if (follower.getNextIndex() == RaftLog.LEAST_VALID_LOG_INDEX && isMember(follower)) {
      follower.setNextIndex(division.getRaftLog().getNextIndex());
      follower.setAttemptedToInstallSnapshot();
    }
  }

  /**
   * Has the leader count what a new appender's follower confirms. Ratis keeps the followers of a
   * configuration that lacks the leader itself, also those of appenders that it has replaced since.
   */
  public static void resetFollowerInfoCache(LeaderState leader) {
    Object followers = RatisReflection.getField(leader, "followerInfoMap");
    synchronized (followers) {
      RatisReflection.trySetField(followers, "followerInfos", null);
    }
  }

  /** A member answered. If it belongs to the configuration, it isn't being brought in any more. */
  public void markCaughtUp(LeaderState leader, FollowerInfo follower) {
    if (!leader.isFollowerBootstrapping(follower)
        || !follower.hasAttemptedToInstallSnapshot()
        || !isMember(follower)) {
      return;
    }
    CATCH_UP.invoke(follower);
  }

  private boolean isMember(FollowerInfo follower) {
    return division
            .getRaftConf()
            .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
        != null;
  }
}
