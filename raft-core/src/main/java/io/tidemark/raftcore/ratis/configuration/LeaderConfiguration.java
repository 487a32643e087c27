package io.tidemark.raftcore.ratis.configuration;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.rpc.PeerIds;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import io.tidemark.raftcore.ratis.workaround.InlineCommitAdvancer;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;

/**
 * Decides whom a leader replicates to, and whose acknowledgements commit its entries.
 *
 * <p>A leader begins with the configuration that elected it. It changes one voter at a time, and
 * only once every earlier configuration entry is applied, including the first of its own term. As
 * in etcd, it switches when it applies the change. Any majority before a change overlaps any
 * majority after it, so the members may switch at different times; see ADR 8.
 *
 * <p>Thread-safe. The state is guarded by Ratis's server lock.
 */
public final class LeaderConfiguration {
  private final RaftServer.Division division;
  private final ElectionControl control;
  private final ConfigurationReader reader;
  private final LogAppenderRegistry appenders;
  private final long self;

  /** The configuration of this member's current or last leadership. */
  private ConfState current = ConfState.NONE;

  public LeaderConfiguration(
      RaftServer.Division division,
      ElectionControl control,
      ConfigurationReader reader,
      LogAppenderRegistry appenders,
      long self) {
    this.division = division;
    this.control = control;
    this.reader = reader;
    this.appenders = appenders;
    this.self = self;
  }

  /**
   * Becomes the leader of the current term, in which a majority of {@code elected} must have voted
   * for this member. The caller holds the server lock.
   */
  public void becomeLeader(ConfState elected) {
    current = elected;
    setInRatis(RaftLog.LEAST_VALID_LOG_INDEX, elected);
    control.becomeLeader();
    if (!elected.voters().contains(self)) {
      // Ratis would sleep under its lock, and close the server, when it commits a configuration
      // without the leader. As a listener, the leader does not count towards the quorum either.
      setInRatis(
          division.getRaftLog().getNextIndex(),
          new ConfState(elected.voters(), Sets.union(elected.learners(), Set.of(self))));
    }
  }

  /** Implements {@link ReplicationGroup#changeConfiguration}. */
  public OptionalLong append(ConfState next, ByteString command, long appliedIndex) {
    long index;
    synchronized (division) {
      if (!isLeader() || reader.hasEntryAfter(appliedIndex)) {
        return OptionalLong.empty();
      }
      checkArgument(
          !command.isEmpty()
              && !next.voters().isEmpty()
              && Sets.symmetricDifference(current.voters(), next.voters()).size() <= 1
              && Sets.intersection(current.voters(), next.learners()).isEmpty(),
          "%s cannot follow %s",
          next,
          current);
      Failpoint.BEFORE_LEADER_APPEND.hit();
      RaftLog log = division.getRaftLog();
      index = log.getNextIndex();
      long term = division.getInfo().getCurrentTerm();
      Futures.logFailure(log.appendEntry(ConfigurationEntries.encode(term, index, next, command)));
    }
    appenders.notifyAppenders();
    return OptionalLong.of(index);
  }

  /**
   * Switches to a committed configuration entry, if this member has appended it as the current
   * leader. Called on the apply thread, before the entry is applied.
   */
  public void onCommitted(LogEntryProto entry) {
    if (!isLeader()) {
      return; // a follower must not wait for the lock, which is held during fsyncs
    }
    synchronized (division) {
      if (!isLeader() || division.getInfo().getCurrentTerm() != entry.getTerm()) {
        return;
      }
      ConfState next = ConfigurationEntries.confState(entry);
      if (!next.voters().contains(self)) {
        control.setHardState(entry.getTerm(), null);
        return;
      }
      if (next.equals(current)) {
        return;
      }
      // In this order, because Ratis leaves a voter without an appender out of its majority.
      for (long added : Sets.difference(next.members(), current.members())) {
        control.startAppender(
            ProtoUtils.toRaftPeer(ConfigurationEntries.peer(added, RaftPeerRole.FOLLOWER)));
      }
      setInRatis(entry.getIndex(), next);
      for (long removed : Sets.difference(current.members(), next.members())) {
        appenders.stop(PeerIds.of(removed));
      }
      current = next;
      InlineCommitAdvancer.updateCommit(control.leaderState()); // the quorum may have shrunk
    }
  }

  private boolean isLeader() {
    return division.getInfo().isAlive() && division.getInfo().isLeader();
  }

  private void setInRatis(long index, ConfState conf) {
    control.setConfiguration(ConfigurationEntries.encode(0, index, conf, ByteString.EMPTY));
  }
}
