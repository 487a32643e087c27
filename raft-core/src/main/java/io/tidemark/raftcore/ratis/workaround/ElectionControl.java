package io.tidemark.raftcore.ratis.workaround;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.election.Action;
import io.tidemark.raftcore.election.Election;
import io.tidemark.raftcore.election.LocalState;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * The bridge between an {@link Election} and Ratis, whose own elections it pauses. It reads the
 * {@link LocalState} from Ratis, and makes the transitions there.
 *
 * <p>A caller that changes the state must hold the {@link #serverLock}. The queries are
 * thread-safe.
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
  private final long self;
  private final Object state;
  private final Object role;
  private final AtomicReference<?> installedSnapshot;
  private final Supplier<ConfState> applied;
  private final Consumer<String> stopAppender;
  private final Runnable fsyncVote;

  /**
   * Must be called before Ratis starts; its public API pauses elections only afterwards.
   *
   * @param applied supplies the configuration of the state machine. It must change before the
   *     applied index does.
   * @param fsyncVote makes the term and vote durable, and throws if it cannot
   */
  public ElectionControl(
      RaftServer.Division division,
      Supplier<ConfState> applied,
      Consumer<String> stopAppender,
      Runnable fsyncVote) {
    this.division = division;
    this.self = memberId(division.getId());
    this.state = RatisReflection.getField(division, "state");
    this.role = RatisReflection.getField(division, "role");
    this.installedSnapshot =
        (AtomicReference<?>) RatisReflection.getField(state, "latestInstalledSnapshot");
    this.applied = applied;
    this.stopAppender = stopAppender;
    this.fsyncVote = fsyncVote;
    PAUSE.invoke(role, true);
  }

  public Object serverLock() {
    return division;
  }

  /**
   * Makes a member that has just started an ordinary follower. Ratis starts a learner as a
   * listener, and a new member in the state STARTING, and only a leader could end either.
   */
  public void startAsFollower() {
    synchronized (division) {
      setRole(RaftPeerRole.FOLLOWER);
      ((LifeCycle) RatisReflection.getField(division, "lifeCycle"))
          .compareAndTransition(LifeCycle.State.STARTING, LifeCycle.State.RUNNING);
    }
  }

  /**
   * After a failed write of its term, Ratis stays in that term, and may append entries before the
   * member stops. A member must never be in an older term than its last entry.
   */
  public void restoreTermOfLastEntry() {
    synchronized (division) {
      if (lastEntry().term() > term()) {
        setHardState(lastEntry().term(), Election.NONE);
      }
    }
  }

  public boolean isAlive() {
    return division.getInfo().isAlive();
  }

  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  public long vote() {
    return memberId((RaftPeerId) VOTED_FOR.invoke(state));
  }

  public long leader() {
    long leader = memberId(division.getInfo().getLeaderId());
    return leader == self && !(isAlive() && division.getInfo().isLeader()) ? Election.NONE : leader;
  }

  private static long memberId(@Nullable RaftPeerId id) {
    return id == null || id.toString().isEmpty() ? Election.NONE : PeerIds.memberId(id.toString());
  }

  /**
   * Returns the last entry of the log or of a snapshot, or (0, 0). Ratis overlooks a snapshot that
   * has replaced the log until the state machine has loaded it.
   */
  public LogPosition lastEntry() {
    SnapshotInfo snapshot = division.getStateMachine().getLatestSnapshot();
    TermIndex last =
        Stream.of(
                division.getRaftLog().getLastEntryTermIndex(),
                snapshot == null ? null : snapshot.getTermIndex(),
                installedSnapshot.get())
            .filter(Objects::nonNull)
            .map(TermIndex.class::cast)
            .reduce(TermIndex.valueOf(0, 0), BinaryOperator.maxBy(Comparator.naturalOrder()));
    return new LogPosition(last.getTerm(), last.getIndex());
  }

  /**
   * Reads the configurations anew, so no truncation, duplicate message or unfinished snapshot
   * transfer can leave a wrong one behind. Ratis's own record has all three faults, and counts only
   * on a leader, where this class sets it. May block on disk I/O.
   */
  public LocalState state() {
    StateMachine stateMachine = division.getStateMachine();
    while (true) {
      long index = stateMachine.getLastAppliedTermIndex().getIndex();
      ConfState first = applied.get();
      List<LogEntryProto> entries = ConfigurationEntries.after(division.getRaftLog(), index);
      if (stateMachine.getLifeCycleState().isPausingOrPaused()) {
        return new LocalState(term(), vote(), leader(), lastEntry(), ConfState.NONE, List.of());
      }
      if (entries != null && first.equals(applied.get())) {
        List<ConfState> later = entries.stream().map(ConfigurationEntries::confState).toList();
        return new LocalState(term(), vote(), leader(), lastEntry(), first, later);
      }
    }
  }

  /** Makes a transition. Blocks on disk I/O, and throws if that fails. */
  public void make(Action.Transition transition) {
    switch (transition) {
      case Action.Persist(long term, long vote) -> {
        setHardState(term, vote);
        fsyncVote.run();
      }
      case Action.ForgetLeader() -> SET_LEADER.invoke(state, null, "election");
      case Action.BecomeLeader(ConfState elected) -> becomeLeader(elected);
      case Action.StepDown() -> setHardState(term(), Election.NONE);
      case Action.Reconfigure(long index, ConfState from, ConfState to) -> {
        if (!to.equals(from)) {
          reconfigure(index, from, to);
        }
      }
    }
  }

  /** A vote that has been cast in the term stays. */
  private void setHardState(long term, long vote) {
    CHANGE_TO_FOLLOWER.invoke(division, term, false, true, "election", new AtomicBoolean());
    if (vote != Election.NONE && vote != vote()) {
      GRANT_VOTE.invoke(state, RaftPeerId.valueOf(PeerIds.of(vote)));
    }
    PERSIST.invoke(state);
  }

  private void becomeLeader(ConfState elected) {
    setConfiguration(RaftLog.LEAST_VALID_LOG_INDEX, elected);
    setRole(RaftPeerRole.CANDIDATE);
    CHANGE_TO_LEADER.invoke(division);
    if (!elected.voters().contains(self)) {
      // Ratis would sleep under its lock, and close the server, when it commits a configuration
      // without the leader. As a listener, the leader does not count towards the quorum either.
      setConfiguration(
          division.getRaftLog().getNextIndex(),
          new ConfState(elected.voters(), Sets.union(elected.learners(), Set.of(self))));
    }
  }

  /** In this order, because Ratis leaves a voter without an appender out of its majority. */
  private void reconfigure(long index, ConfState from, ConfState to) {
    LeaderState leader = (LeaderState) LEADER_STATE.invoke(role);
    for (long added : Sets.difference(to.members(), from.members())) {
      RaftPeer peer =
          ProtoUtils.toRaftPeer(ConfigurationEntries.peer(added, RaftPeerRole.FOLLOWER));
      long nextIndex = division.getRaftLog().getNextIndex();
      ((Collection<?>) ADD_APPENDERS.invoke(leader, List.of(peer), nextIndex, /* caughtUp */ true))
          .forEach(appender -> ((LogAppender) appender).start());
    }
    setConfiguration(index, to);
    Sets.difference(from.members(), to.members())
        .forEach(removed -> stopAppender.accept(PeerIds.of(removed)));
    InlineCommitAdvancer.updateCommit(leader); // the quorum may have shrunk
  }

  /** Makes Ratis use a configuration, and forget all from its index on. Writes nothing. */
  private void setConfiguration(long index, ConfState conf) {
    SET_CONFIGURATION.invoke(
        state, List.of(ConfigurationEntries.encode(0, index, conf, ByteString.EMPTY)));
  }

  private void setRole(RaftPeerRole newRole) {
    STOP_TIMER.invoke(role);
    SET_ROLE.invoke(role, newRole);
  }
}
