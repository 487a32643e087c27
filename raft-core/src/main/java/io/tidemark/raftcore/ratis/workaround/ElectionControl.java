package io.tidemark.raftcore.ratis.workaround;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Pauses Ratis's own elections, and exposes the state transitions of an election and of a
 * configuration change. A caller that changes the state must hold Ratis's server lock, which is the
 * monitor of the division. The queries are thread-safe.
 */
public final class ElectionControl {
  private static final String SERVER = "server.impl.RaftServerImpl";
  private static final String STATE = "server.impl.ServerState";
  private static final String ROLE = "server.impl.RoleInfo";
  private static final RatisReflection CHANGE_TO_FOLLOWER =
      RatisReflection.method(
          SERVER,
          "changeToFollower",
          long.class,
          boolean.class,
          boolean.class,
          Object.class,
          AtomicBoolean.class);
  private static final RatisReflection CHANGE_TO_LEADER =
      RatisReflection.method(SERVER, "changeToLeader");
  private static final RatisReflection SET_LEADER =
      RatisReflection.method(STATE, "setLeader", RaftPeerId.class, Object.class);
  private static final RatisReflection GRANT_VOTE =
      RatisReflection.method(STATE, "grantVote", RaftPeerId.class);
  private static final RatisReflection SET_CONFIGURATION =
      RatisReflection.method(STATE, "updateConfiguration", List.class);
  private static final RatisReflection ADD_APPENDERS =
      RatisReflection.method(
          "server.impl.LeaderStateImpl", "addSenders", Collection.class, long.class, boolean.class);
  private static final RatisReflection LEADER_STATE =
      RatisReflection.method(ROLE, "getLeaderStateNonNull");
  private static final RatisReflection PERSIST = RatisReflection.method(STATE, "persistMetadata");
  private static final RatisReflection VOTED_FOR = RatisReflection.method(STATE, "getVotedFor");
  private static final RatisReflection PAUSE =
      RatisReflection.method(ROLE, "setLeaderElectionPause", boolean.class);
  private static final RatisReflection STOP_TIMER =
      RatisReflection.method(ROLE, "shutdownFollowerState");
  private static final RatisReflection SET_ROLE =
      RatisReflection.method(ROLE, "transitionRole", RaftPeerRole.class);

  private final RaftServer.Division division;
  private final Object state;
  private final Object role;
  private final AtomicReference<?> installedSnapshot;

  /** Must be called before Ratis starts; its public API pauses elections only afterwards. */
  public ElectionControl(RaftServer.Division division) {
    this.division = division;
    this.state = RatisReflection.getField(division, "state");
    this.role = RatisReflection.getField(division, "role");
    this.installedSnapshot =
        (AtomicReference<?>) RatisReflection.getField(state, "latestInstalledSnapshot");
    PAUSE.invoke(role, true);
  }

  /**
   * Makes a member that has just started an ordinary follower. Ratis starts a learner as a
   * listener, and a new member in the state STARTING, and only a leader could end either.
   */
  public void startAsFollower() {
    setRole(RaftPeerRole.FOLLOWER);
    ((LifeCycle) RatisReflection.getField(division, "lifeCycle"))
        .compareAndTransition(LifeCycle.State.STARTING, LifeCycle.State.RUNNING);
  }

  /** Returns the vote of the current term, or null. */
  public @Nullable RaftPeerId votedFor() {
    return VOTED_FOR.invoke(state) instanceof RaftPeerId id && !id.toString().isEmpty() ? id : null;
  }

  /**
   * Returns the last entry of the log or of a snapshot, or (0, 0). Ratis overlooks a snapshot that
   * has replaced the log until the state machine has loaded it.
   */
  public TermIndex lastEntry() {
    TermIndex logged = division.getRaftLog().getLastEntryTermIndex();
    SnapshotInfo snapshot = division.getStateMachine().getLatestSnapshot();
    return Stream.of(
            logged,
            snapshot == null ? null : snapshot.getTermIndex(),
            installedSnapshot.get(),
            TermIndex.valueOf(0, 0))
        .filter(Objects::nonNull)
        .map(TermIndex.class::cast)
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  /** Leaves a follower without a leader until the next message from one. */
  public void forgetLeader() {
    SET_LEADER.invoke(state, null, "election");
  }

  /**
   * Becomes a follower, and writes the term and vote to disk. Throws if that fails.
   *
   * @param term at least the current term
   * @param vote the member to vote for, or null to cast no vote
   */
  public void setHardState(long term, @Nullable RaftPeerId vote) {
    CHANGE_TO_FOLLOWER.invoke(division, term, false, true, "election", new AtomicBoolean());
    if (vote != null && !vote.equals(votedFor())) {
      GRANT_VOTE.invoke(state, vote);
    }
    PERSIST.invoke(state);
  }

  /** Becomes the leader of the current term, and appends Ratis's configuration to the log. */
  public void becomeLeader() {
    setRole(RaftPeerRole.CANDIDATE);
    CHANGE_TO_LEADER.invoke(division);
  }

  /** Makes Ratis use a configuration entry, and forget all from its index on. Writes nothing. */
  public void setConfiguration(LogEntryProto entry) {
    SET_CONFIGURATION.invoke(state, List.of(entry));
  }

  /** Returns the state of this member as the leader, which it must be. */
  public LeaderState leaderState() {
    return (LeaderState) LEADER_STATE.invoke(role);
  }

  /** Starts to replicate to a new member, exactly as a new leader does to every member. */
  public void startAppender(RaftPeer peer) {
    long nextIndex = division.getRaftLog().getNextIndex();
    var added =
        (Collection<?>)
            ADD_APPENDERS.invoke(leaderState(), List.of(peer), nextIndex, /* caughtUp */ true);
    added.forEach(appender -> ((LogAppender) appender).start());
  }

  private void setRole(RaftPeerRole newRole) {
    STOP_TIMER.invoke(role);
    SET_ROLE.invoke(role, newRole);
  }
}
