package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.readindex.HeartbeatTarget;
import io.tidemark.raftcore.readindex.ReadIndexCoordinator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest log appender of each follower, and forwards their responses to the {@link
 * ReadIndexCoordinator}.
 *
 * <p>Ratis creates an appender per follower and term. Call IDs restart with each appender, so state
 * is tracked by appender identity rather than by follower. Appenders of an earlier term stay
 * registered until they are replaced; triggering a heartbeat on them has no effect.
 *
 * <p>Thread-safe; called on gRPC threads and under Ratis's server lock.
 */
public final class LogAppenderRegistry {
  private final Map<String, InlineLogAppender> byFollower = new ConcurrentHashMap<>();
  private final PeerMetrics peerMetrics;
  private final LeaderHistory leaderHistory;
  private final long maxInflightBytes;
  private final UnaryOperator<String> names;
  private volatile @Nullable ReadIndexCoordinator readIndexCoordinator;
  private volatile Set<String> readReplicas = Set.of();

  public LogAppenderRegistry(
      PeerMetrics peerMetrics,
      LeaderHistory leaderHistory,
      long maxInflightBytes,
      UnaryOperator<String> names) {
    this.names = names;
    this.maxInflightBytes = maxInflightBytes;
    this.peerMetrics = peerMetrics;
    this.leaderHistory = leaderHistory;
  }

  /** Returns the bytes that an appender may send without an acknowledgement. */
  long maxInflightBytes() {
    return maxInflightBytes;
  }

  /** Returns the name of a member, for the log. */
  public String name(String peerId) {
    return names.apply(peerId);
  }

  LeaderHistory leaderHistory() {
    return leaderHistory;
  }

  /**
   * Counts a send failure for each follower that has not responded within the timeout. Called on
   * the timer thread.
   */
  public void recordUnresponsiveFollowers(Duration timeout) {
    for (InlineLogAppender appender : byFollower.values()) {
      if (appender.isRunning() && !appender.respondedWithin(timeout)) {
        peerMetrics.peer(appender.id()).recordSendFailure();
      }
    }
  }

  /** Sets the coordinator that receives the responses. Must be called before Ratis starts. */
  public void attach(ReadIndexCoordinator readIndexCoordinator) {
    this.readIndexCoordinator = readIndexCoordinator;
  }

  /** Sets the peer IDs of the read replicas. */
  public void setReadReplicas(Set<String> peerIds) {
    readReplicas = Set.copyOf(peerIds);
  }

  boolean isReadReplica(String peerId) {
    return readReplicas.contains(peerId);
  }

  public void add(InlineLogAppender appender) {
    byFollower.put(appender.id(), appender);
    ReadIndexCoordinator current = readIndexCoordinator;
    if (current != null) {
      current.onFollowerAdded(appender);
    }
  }

  /** Stops the appender of a member that has left Ratis's configuration. */
  public void stop(String followerId) {
    InlineLogAppender appender = byFollower.remove(followerId);
    if (appender != null) {
      appender.getLeaderState().restart(appender); // which starts none for a former member
    }
  }

  /** Forgets the stopped appenders of the peers whose IDs match. */
  public void removePeers(Predicate<String> ids) {
    byFollower.values().removeIf(appender -> !appender.isRunning() && ids.test(appender.id()));
  }

  /** Has the appenders send the entries that were just appended. */
  public void notifyAppenders() {
    byFollower.values().forEach(InlineLogAppender::notifyLogAppender);
  }

  void onReply(InlineLogAppender appender, AppendEntriesReplyProto reply) {
    ReadIndexCoordinator current = readIndexCoordinator;
    if (current != null) {
      current.onReply(
          appender,
          reply.getServerReply().getSuccess(),
          reply.getTerm(),
          reply.getServerReply().getCallId());
    }
  }

  PeerMetrics peerMetrics() {
    return peerMetrics;
  }

  public Map<String, Long> matchIndexes() {
    return byFollower.values().stream()
        .filter(InlineLogAppender::isRunning)
        .collect(Collectors.toMap(InlineLogAppender::id, InlineLogAppender::matchIndex, Math::max));
  }

  List<HeartbeatTarget> followers() {
    return List.copyOf(byFollower.values());
  }

  public @Nullable InlineLogAppender get(String followerId) {
    return byFollower.get(followerId);
  }
}
