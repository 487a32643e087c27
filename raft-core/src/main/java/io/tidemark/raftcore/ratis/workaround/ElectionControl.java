package io.tidemark.raftcore.ratis.workaround;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;

/**
 * The two operations of etcd-raft's {@code Node} that Ratis does not offer: {@code ForgetLeader}
 * and {@code Campaign}. Neither affects safety. Thread-safe; both wait for Ratis's server lock.
 */
public final class ElectionControl {
  private static final String SERVER = "server.impl.RaftServerImpl";
  private static final RatisReflection GET_STATE = RatisReflection.method(SERVER, "getState");
  private static final RatisReflection GET_ROLE = RatisReflection.method(SERVER, "getRole");
  private static final RatisReflection CHANGE_TO_CANDIDATE =
      RatisReflection.method(SERVER, "changeToCandidate", boolean.class);
  private static final RatisReflection SET_LEADER =
      RatisReflection.method(
          "server.impl.ServerState", "setLeader", RaftPeerId.class, Object.class);
  private static final RatisReflection GET_FOLLOWER_STATE =
      RatisReflection.method("server.impl.RoleInfo", "getFollowerState");
  private static final RatisReflection MAY_CAMPAIGN =
      RatisReflection.method("server.impl.FollowerState", "roleChangeChecking", TimeDuration.class);

  private final RaftServer.Division division;

  public ElectionControl(RaftServer.Division division) {
    this.division = division;
  }

  /** Makes a follower of this leader grant pre-votes, until it hears from a leader again. */
  public void forgetLeader(RaftPeerId leader) {
    synchronized (division) {
      if (leader.equals(division.getInfo().getLeaderId())) {
        SET_LEADER.invoke(GET_STATE.invoke(division), null, "the leader is not running");
      }
    }
  }

  /**
   * Starts an election with a pre-vote, under the conditions of Ratis's own timer.
   *
   * @param minSilence the time that must have passed since the last message or granted vote
   * @return false if it has not, if this member is not a follower, or if it is appending entries
   */
  public boolean campaign(Duration minSilence) {
    TimeDuration timeout = TimeDuration.valueOf(minSilence.toNanos(), TimeUnit.NANOSECONDS);
    synchronized (division) {
      Optional<?> follower = (Optional<?>) GET_FOLLOWER_STATE.invoke(GET_ROLE.invoke(division));
      if (follower.isEmpty() || !(Boolean) MAY_CAMPAIGN.invoke(follower.get(), timeout)) {
        return false;
      }
      CHANGE_TO_CANDIDATE.invoke(division, false);
      return true;
    }
  }
}
