package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.ratis.election.LeadershipTransferResult;
import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link ReplicationGroup} with the configuration of a Ratis division and the leader's
 * view of follower progress. Thread-safe.
 */
final class RatisGroup implements ReplicationGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RatisGroup.class);

  /**
   * Long, so that a new member has time to catch up. Ratis itself aborts the change if that member
   * makes no progress.
   */
  private static final long CONF_CHANGE_TIMEOUT_SECONDS = 300;

  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(3);
  private static final double LEARNER_READY_RATIO = 0.9; // same as etcd

  private final RatisNode node;
  private final RaftServer.Division division;
  private final LogAppenderRegistry appenders;
  private final Duration electionTimeout;

  RatisGroup(
      RatisNode node,
      RaftServer.Division division,
      LogAppenderRegistry appenders,
      Duration electionTimeout) {
    this.node = node;
    this.division = division;
    this.appenders = appenders;
    this.electionTimeout = electionTimeout;
  }

  @Override
  public boolean isLeaderReady() {
    return node.readyLeaderTerm() >= 0;
  }

  @Override
  public ConfState confState() {
    RaftConfiguration configuration = division.getRaftConf();
    return new ConfState(
        ids(configuration.getCurrentPeers(RaftPeerRole.FOLLOWER).stream()),
        ids(configuration.getCurrentPeers(RaftPeerRole.LISTENER).stream()),
        ids(
            Stream.concat(
                configuration.getPreviousPeers(RaftPeerRole.FOLLOWER).stream(),
                configuration.getPreviousPeers(RaftPeerRole.LISTENER).stream())));
  }

  private static Set<Long> ids(Stream<RaftPeer> peers) {
    return peers
        .map(peer -> RatisNode.memberId(peer.getId().toString()))
        .collect(Collectors.toSet());
  }

  @Override
  public CompletableFuture<Boolean> setConfiguration(Set<Long> voters, Set<Long> learners) {
    SetConfigurationRequest.Arguments arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInNewConf(peers(voters, RaftPeerRole.FOLLOWER))
            .setListenersInNewConf(peers(learners, RaftPeerRole.LISTENER))
            .setMode(SetConfigurationRequest.Mode.SET_UNCONDITIONALLY)
            .build();
    return node.setConfiguration(arguments)
        .orTimeout(CONF_CHANGE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .handle(
            (reply, failure) -> {
              if (failure == null && reply.isSuccess()) {
                return true;
              }
              LOG.atInfo()
                  .addKeyValue("local-member-id", node.id())
                  .addKeyValue(
                      "error", String.valueOf(failure != null ? failure : reply.getException()))
                  .log("failed to change Raft configuration");
              return false;
            });
  }

  static List<RaftPeer> peers(Collection<Long> ids, RaftPeerRole role) {
    return ids.stream().map(id -> peer(id, role)).toList();
  }

  /** Returns a member as the Raft configuration names it. */
  static RaftPeer peer(long id, RaftPeerRole role) {
    String peerId = RatisNode.peerId(id);
    return RaftPeer.newBuilder()
        .setId(peerId)
        .setAddress(PeerAddressBook.target(peerId))
        .setStartupRole(role)
        .build();
  }

  @Override
  public CompletableFuture<Boolean> transferLeadership(Collection<Long> candidates) {
    Optional<String> transferee =
        candidates.stream()
            .filter(this::isRecentlyActive)
            .map(id -> appenders.get(RatisNode.peerId(id)))
            .max(Comparator.comparingLong(InlineLogAppender::matchIndex))
            .map(InlineLogAppender::id);
    if (transferee.isEmpty()) {
      return CompletableFuture.completedFuture(false);
    }
    return node.leadershipTransfers()
        .transferLeadership(transferee.get(), TRANSFER_TIMEOUT)
        .thenApply(result -> result == LeadershipTransferResult.DONE);
  }

  @Override
  public boolean isRecentlyActive(long id) {
    InlineLogAppender appender = appenderOf(id);
    return appender != null && appender.respondedWithin(electionTimeout);
  }

  @Override
  public boolean isConnected(long id) {
    // Do not use appenderOf, which ignores members outside the configuration: a new member is
    // already connected while it catches up.
    InlineLogAppender appender = appenders.get(RatisNode.peerId(id));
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

  /**
   * Returns a member's appender, or null if the member is not in the configuration. The registry
   * may still hold the appender of a removed member.
   */
  private @Nullable InlineLogAppender appenderOf(long id) {
    return confState().contains(id) ? appenders.get(RatisNode.peerId(id)) : null;
  }
}
