package io.tidemark.raftcore.ratis;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import io.tidemark.raftcore.ratis.election.ElectionDriver;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link ReplicationGroup} with the configuration of a Ratis division and the leader's
 * view of follower progress. Thread-safe.
 */
final class RatisGroup implements ReplicationGroup {
  private static final double LEARNER_READY_RATIO = 0.9; // same as etcd

  private final DivisionLeadership local;
  private final RaftServer.Division division;
  private final ElectionDriver elections;
  private final LogAppenderRegistry appenders;
  private final Duration electionTimeout;
  private volatile boolean readReplica;

  RatisGroup(
      DivisionLeadership local,
      ElectionDriver elections,
      LogAppenderRegistry appenders,
      Duration electionTimeout) {
    this.local = local;
    this.division = local.division();
    this.elections = elections;
    this.appenders = appenders;
    this.electionTimeout = electionTimeout;
  }

  @Override
  public boolean isLeaderReady() {
    return local.readyLeaderTerm() >= 0;
  }

  @Override
  public List<ByteString> unappliedChanges() {
    try {
      long applied = division.getStateMachine().getLastAppliedTermIndex().getIndex();
      List<LogEntryProto> entries = ConfigurationEntries.after(division.getRaftLog(), applied);
      return entries == null
          ? List.of()
          : entries.stream().map(ConfigurationEntries::command).filter(c -> !c.isEmpty()).toList();
    } catch (IllegalStateException logNotOpen) {
      return List.of();
    }
  }

  @Override
  public boolean hasConfigurationAfter(long index) {
    return ConfigurationEntries.existAfter(division.getRaftLog(), index);
  }

  @Override
  public OptionalLong changeConfiguration(ConfState next, ByteString command, long appliedIndex) {
    checkArgument(!command.isEmpty(), "a change needs a command");
    RaftLog log = division.getRaftLog();
    long index;
    synchronized (division) {
      if (!elections.mayAppend(hasConfigurationAfter(appliedIndex), next)) {
        return OptionalLong.empty();
      }
      Failpoint.BEFORE_LEADER_APPEND.hit();
      index = log.getNextIndex();
      Futures.logFailure(
          log.appendEntry(ConfigurationEntries.encode(local.term(), index, next, command)));
    }
    appenders.notifyAppenders();
    return OptionalLong.of(index);
  }

  @Override
  public boolean isRecentlyActive(long id) {
    InlineLogAppender appender = appenderOf(id);
    return appender != null && appender.respondedWithin(electionTimeout);
  }

  @Override
  public boolean isConnected(long id) {
    InlineLogAppender appender = appenderOf(id);
    return appender != null && appender.isConnected();
  }

  /** Applies the rule of etcd's {@code isLearnerReady}. */
  @Override
  public boolean isCaughtUp(long id) {
    return hasReplicated(id, (long) Math.ceil(LEARNER_READY_RATIO * lastIndex()));
  }

  @Override
  public long lastIndex() {
    return division.getRaftLog().getNextIndex() - 1;
  }

  @Override
  public boolean hasReplicated(long id, long index) {
    InlineLogAppender appender = appenderOf(id);
    return appender != null && appender.matchIndex() >= index;
  }

  @Override
  public Map<String, Long> matchIndexes() {
    return local.isLeader() ? appenders.matchIndexes() : Map.of();
  }

  @Override
  public void setReadReplicas(Set<Long> ids) {
    Set<String> peerIds = ids.stream().map(PeerIds::of).collect(Collectors.toSet());
    appenders.setReadReplicas(peerIds);
    readReplica = peerIds.contains(local.peerId());
  }

  @Override
  public boolean isReadReplica() {
    return readReplica;
  }

  private @Nullable InlineLogAppender appenderOf(long id) {
    return appenders.get(PeerIds.of(id));
  }
}
