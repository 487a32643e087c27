package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Corrects the Ratis leader's progress tracking for followers that were added during its term.
 *
 * <p>Ratis marks such a follower as caught up only if it joined as a voter. It never marks a
 * learner, even after promotion, or a member whose appender was restarted. As a result:
 *
 * <ul>
 *   <li>Adding another member waits for a learner that is down.
 *   <li>When that addition fails, the leader stops replicating to all followers that are not
 *       marked.
 * </ul>
 *
 * <p>This class marks a follower as caught up once it is in the configuration and responds. It also
 * repairs the leader's state when an appender is replaced. Thread-safe.
 */
public final class FollowerProgressFix {
  private static final RatisReflection CATCH_UP =
      RatisReflection.method("server.impl.FollowerInfoImpl", "catchUp");
  private static final RatisReflection STEP_DOWN =
      RatisReflection.method(
          "server.impl.LeaderStateImpl",
          "submitStepDownEvent",
          long.class,
          LeaderState.StepDownReason.class);

  private final RaftServer.Division division;

  public FollowerProgressFix(RaftServer.Division division) {
    this.division = division;
  }

  /**
   * Starts a new appender for an existing member at the end of the log, as a new leader would; the
   * follower's rejection then reveals which entries it lacks. Ratis starts the replacement of a
   * failed appender at index 0, which would send a full snapshot.
   */
  public void resumeAtLogEnd(FollowerInfo follower) {
    if (follower.getNextIndex() == RaftLog.LEAST_VALID_LOG_INDEX && isMember(follower)) {
      follower.setNextIndex(division.getRaftLog().getNextIndex());
      follower.setAttemptedToInstallSnapshot();
    }
  }

  /**
   * Clears the leader's cached follower list, so that acknowledgements to a new appender count
   * toward the quorum. For a configuration that excludes the leader, Ratis keeps using the cached
   * followers even after their appenders were replaced.
   */
  public static void resetFollowerInfoCache(LeaderState leader) {
    Object followers = RatisReflection.getField(leader, "followerInfoMap");
    synchronized (followers) {
      RatisReflection.setField(followers, "followerInfos", null);
    }
  }

  /**
   * Queues a step-down if a follower has a higher term, and returns whether it did. Ratis ignores
   * the term of a follower that has not caught up, which then never does.
   */
  public boolean stepDownIfBehind(LeaderState leader, long followerTerm) {
    boolean behind = followerTerm > division.getInfo().getCurrentTerm();
    if (behind) {
      STEP_DOWN.invoke(leader, followerTerm, LeaderState.StepDownReason.HIGHER_TERM);
    }
    return behind;
  }

  /** Marks a follower that has responded as caught up, if it is in the configuration. */
  public void markCaughtUp(LeaderState leader, FollowerInfo follower) {
    if (!leader.isFollowerBootstrapping(follower)
        || !follower.hasAttemptedToInstallSnapshot()
        || !isMember(follower)) {
      return;
    }
    CATCH_UP.invoke(follower);
  }

  /**
   * Lets Ratis add a read replica that has responded to the configuration at once. Ratis would wait
   * until it has caught up, and allow no other configuration change meanwhile. Acquires the server
   * lock.
   */
  public void endStaging(LeaderState leader, FollowerInfo replica) {
    if (leader.isFollowerBootstrapping(replica) && replica.hasAttemptedToInstallSnapshot()) {
      // The first call queues Ratis's check of the new members, which then waits for this lock.
      synchronized (division) {
        leader.onFollowerSuccessAppendEntries(replica);
        CATCH_UP.invoke(replica);
      }
    }
  }

  private boolean isMember(FollowerInfo follower) {
    return division
            .getRaftConf()
            .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
        != null;
  }
}
