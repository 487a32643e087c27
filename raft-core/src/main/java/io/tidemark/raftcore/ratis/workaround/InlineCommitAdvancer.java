package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Advances the leader's commit index on the event loop that received an acknowledgement. The commit
 * rule itself (etcd-raft's {@code maybeCommit}) is Ratis's, in {@code
 * LeaderStateImpl.updateCommit}.
 *
 * <p>Ratis wakes a separate thread to update the commit index, and that thread wakes the event loop
 * again to notify the followers, which adds two thread switches to every write. This class calls
 * Ratis's own commit logic directly, under Ratis's server lock. It falls back to Ratis's thread
 * during a leadership transfer.
 */
public final class InlineCommitAdvancer {
  private static final String LEADER_STATE_CLASS = "server.impl.LeaderStateImpl";
  private static final RatisReflection IS_RUNNING =
      RatisReflection.method(LEADER_STATE_CLASS, "isRunning");
  private static final RatisReflection UPDATE_COMMIT =
      RatisReflection.method(LEADER_STATE_CLASS, "updateCommit");
  private static final RatisReflection IS_STEPPING_DOWN =
      RatisReflection.method("server.impl.RaftServerImpl", "isSteppingDown");

  private InlineCommitAdvancer() {}

  /**
   * Updates the commit index after a follower's successful response. Called on a network thread.
   *
   * @param advanced whether the response has advanced the follower's match index
   */
  public static void onAcknowledged(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower, boolean advanced) {
    if ((boolean) IS_STEPPING_DOWN.invoke(division)) {
      // Each response repeats TimeoutNow, which a transferee ignores while it loads a snapshot.
      leader.onFollowerSuccessAppendEntries(follower);
      return;
    }
    // Ratis commits only what the leader has fsynced, and checks again after each fsync. A leader
    // with a stalled disk thus avoids the lock, under which it will persist its successor's term.
    RaftLog log = division.getRaftLog();
    if (advanced
        && Math.min(follower.getMatchIndex(), log.getFlushIndex()) > log.getLastCommittedIndex()) {
      synchronized (division) {
        updateCommit(leader);
      }
    }
  }

  /** Updates the commit index, unless the leadership has ended. Needs the server lock. */
  public static void updateCommit(LeaderState leader) {
    if ((boolean) IS_RUNNING.invoke(leader)) {
      UPDATE_COMMIT.invoke(leader);
    }
  }
}
