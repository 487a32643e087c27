package io.tidemark.member.membership;

import io.tidemark.raftcore.ReplicationGroup;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Tracks which peers have been connected for the health interval (etcd's {@code HealthInterval}),
 * so that the strict reconfiguration check does not rely on a flapping member.
 *
 * <p>A peer's interval starts when this member first learns of a leader, and again after each
 * outage of that peer which this member observes as the leader. A change of leader does not restart
 * it. The interval counts from the last sample that showed no leader or an outage, so infrequent
 * sampling never lengthens the wait.
 *
 * <p>{@link #sample} is called on one thread; {@link #isStable} on any.
 *
 * <p>See also etcd's {@code isConnectedToQuorumSince}.
 */
final class PeerHealthTracker {
  private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);

  /** The ratio of etcd's health interval to its default election timeout. */
  private static final int ELECTION_TIMEOUTS = 5;

  private final ReplicationGroup group;
  private final LongSupplier nanoClock;
  private final long intervalNanos;
  private final Map<Long, Long> lastOutageNanos = new ConcurrentHashMap<>();
  private volatile long joinedNanos;
  private boolean joined;

  /**
   * Creates a tracker whose health interval is five election timeouts, at most 5 s.
   *
   * @param nanoClock a monotonic clock, in nanoseconds
   */
  PeerHealthTracker(ReplicationGroup group, Duration electionTimeout, LongSupplier nanoClock) {
    this.group = group;
    this.nanoClock = nanoClock;
    this.intervalNanos =
        Math.min(MAX_INTERVAL.toNanos(), ELECTION_TIMEOUTS * electionTimeout.toNanos());
    this.joinedNanos = nanoClock.getAsLong();
  }

  /**
   * Records the current outages. Called several times a second.
   *
   * @param peers the IDs of the other members
   * @param hasLeader whether this member has a known leader
   */
  void sample(Collection<Long> peers, boolean hasLeader) {
    long now = nanoClock.getAsLong();
    joined |= hasLeader;
    if (!joined) {
      joinedNanos = now;
    }
    lastOutageNanos.keySet().retainAll(peers);
    if (group.isLeaderReady()) {
      peers.stream()
          .filter(id -> !group.isConnected(id))
          .forEach(id -> lastOutageNanos.put(id, now));
    }
  }

  /**
   * Returns whether the health interval (five election timeouts, at most 5 s) has passed since the
   * peer's last outage or, if it had none, since this member first saw a leader.
   */
  boolean isStable(long id) {
    return nanoClock.getAsLong() - lastOutageNanos.getOrDefault(id, joinedNanos) >= intervalNanos;
  }
}
