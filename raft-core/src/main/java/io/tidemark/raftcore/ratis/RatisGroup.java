package io.tidemark.raftcore.ratis;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.ratis.configuration.ConfigurationReader;
import io.tidemark.raftcore.ratis.configuration.LeaderConfiguration;
import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link ReplicationGroup} with the configuration of a Ratis division and the leader's
 * view of follower progress. Thread-safe.
 */
final class RatisGroup implements ReplicationGroup {
  private static final double LEARNER_READY_RATIO = 0.9; // same as etcd

  private final RatisNode node;
  private final RaftServer.Division division;
  private final ConfigurationReader reader;
  private final LeaderConfiguration leader;
  private final LogAppenderRegistry appenders;
  private final Duration electionTimeout;

  RatisGroup(
      RatisNode node,
      RaftServer.Division division,
      ConfigurationReader reader,
      LeaderConfiguration leader,
      LogAppenderRegistry appenders,
      Duration electionTimeout) {
    this.node = node;
    this.division = division;
    this.reader = reader;
    this.leader = leader;
    this.appenders = appenders;
    this.electionTimeout = electionTimeout;
  }

  @Override
  public boolean isLeaderReady() {
    return node.readyLeaderTerm() >= 0;
  }

  @Override
  public List<ByteString> unappliedChanges() {
    return reader.unappliedChanges();
  }

  @Override
  public boolean hasConfigurationAfter(long index) {
    return reader.hasEntryAfter(index);
  }

  @Override
  public OptionalLong changeConfiguration(ConfState next, ByteString command, long appliedIndex) {
    return leader.append(next, command, appliedIndex);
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

  private @Nullable InlineLogAppender appenderOf(long id) {
    return appenders.get(RatisNode.peerId(id));
  }
}
