package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.readindex.HeartbeatTarget;
import io.tidemark.raftcore.readindex.ReadIndexCoordinator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest log appender of each follower, and forwards their responses to the {@link
 * ReadIndexCoordinator}.
 *
 * <p>Ratis creates an appender per follower and term, and replaces it within a term after a
 * failure. Call IDs restart with each appender, so state is tracked by appender identity rather
 * than by follower. Appenders of an earlier term stay registered until they are replaced;
 * triggering a heartbeat on them has no effect.
 *
 * <p>Thread-safe; called on gRPC threads and under Ratis's server lock.
 */
public final class LogAppenderRegistry {
  private final Map<String, TrackedAppender> byFollower = new ConcurrentHashMap<>();
  private final PeerMetrics peerMetrics;
  private final LeaderHistory leaderHistory;
  private volatile @Nullable ReadIndexCoordinator readIndexCoordinator;
  private volatile Set<String> readReplicas = Set.of();

  public LogAppenderRegistry(PeerMetrics peerMetrics, LeaderHistory leaderHistory) {
    this.peerMetrics = peerMetrics;
    this.leaderHistory = leaderHistory;
  }

  LeaderHistory leaderHistory() {
    return leaderHistory;
  }

  /**
   * Counts a send failure for each follower that has not responded within the timeout. Called on
   * the timer thread.
   */
  public void recordUnresponsiveFollowers(Duration timeout) {
    long now = System.nanoTime();
    for (TrackedAppender tracked : byFollower.values()) {
      if (tracked.appender().isRunning() && !tracked.respondedWithin(timeout, now)) {
        peerMetrics.peer(tracked.id()).recordSendFailure();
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
    TrackedAppender tracked = new TrackedAppender(appender, System.nanoTime());
    byFollower.put(tracked.id(), tracked);
    ReadIndexCoordinator current = readIndexCoordinator;
    if (current != null) {
      current.onFollowerAdded(tracked);
    }
  }

  void onReply(LogAppender appender, AppendEntriesReplyProto reply) {
    String followerId = appender.getFollowerId().toString();

    TrackedAppender tracked = byFollower.get(followerId);
    if (tracked == null || tracked.appender() != appender) {
      return;
    }

    ReadIndexCoordinator current = readIndexCoordinator;
    if (current != null) {
      current.onReply(
          tracked,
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
        .filter(tracked -> tracked.appender().isRunning())
        .collect(
            Collectors.toMap(
                TrackedAppender::id,
                tracked -> tracked.appender().getFollower().getMatchIndex(),
                Math::max));
  }

  List<HeartbeatTarget> followers() {
    return List.copyOf(byFollower.values());
  }

  public @Nullable TrackedAppender get(String followerId) {
    return byFollower.get(followerId);
  }

  /** A registered appender, compared by identity. */
  public static final class TrackedAppender implements HeartbeatTarget {
    private final InlineLogAppender appender;
    private final String id;
    private final long createdNanos;

    TrackedAppender(InlineLogAppender appender, long createdNanos) {
      this.appender = appender;
      this.id = appender.getFollowerId().toString();
      this.createdNanos = createdNanos;
    }

    public LogAppender appender() {
      return appender;
    }

    /**
     * Returns whether the follower responded, or this appender was created, within the timeout. The
     * timeout is extended in proportion to the bytes in flight to the follower.
     */
    public boolean respondedWithin(Duration timeout, long nowNanos) {
      long ageMillis = (nowNanos - createdNanos) / 1_000_000;
      long sinceResponseMillis = appender.getFollower().getLastRpcResponseTime().elapsedTimeMs();
      return Math.min(ageMillis, sinceResponseMillis)
          <= timeout.toMillis() + appender.extraTimeoutMillis();
    }

    public boolean isConnected() {
      return appender.isConnected();
    }

    @Override
    public String id() {
      return id;
    }

    @Override
    public long nextCallId() {
      return appender.getCallId();
    }

    @Override
    public void triggerHeartbeat() {
      appender.triggerHeartbeat();
    }
  }
}
