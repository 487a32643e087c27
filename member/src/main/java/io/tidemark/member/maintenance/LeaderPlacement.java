package io.tidemark.member.maintenance;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides when the leader hands over to a voter of higher priority. Every member notes which voters
 * have lost their leadership, so the next leader does not hand it straight back.
 *
 * <p>Has no thread or clock; times are in nanoseconds. Not thread-safe.
 */
final class LeaderPlacement {
  // In election timeouts.
  static final int HEALTHY_TIME = 15;
  static final int MIN_BACKOFF = 60;
  static final int MAX_BACKOFF = 3600;

  private final long self;
  private final int priority;
  private final long timeoutNanos;
  private final Map<Long, Long> healthySince = new HashMap<>();
  private final Map<Long, Backoff> backoffs = new HashMap<>();
  private long leader;

  /**
   * Another voter, as the leader sees it.
   *
   * @param healthy whether it serves clients and keeps up with the log
   */
  record Voter(long id, int priority, boolean healthy) {}

  private record Backoff(long length, long until) {}

  LeaderPlacement(long self, int priority, Duration electionTimeout) {
    this.self = self;
    this.priority = priority;
    this.timeoutNanos = electionTimeout.toNanos();
  }

  /** Takes the ID of the current leader, or 0 if there is none. */
  void onLeader(long id, long now) {
    if (id != leader) {
      if (leader != 0) {
        backOff(leader, now);
      }
      leader = id;
      healthySince.clear();
    }
  }

  /**
   * Returns the voter to hand over to now, if any. It is not chosen again for a while, whatever
   * comes of the transfer.
   *
   * @param voters none if this member does not lead, or an operator has chosen the leader
   */
  OptionalLong choose(List<Voter> voters, long now) {
    List<Voter> candidates =
        voters.stream().filter(voter -> voter.healthy && voter.priority > priority).toList();
    healthySince.keySet().retainAll(candidates.stream().map(Voter::id).toList());
    candidates.forEach(voter -> healthySince.putIfAbsent(voter.id, now));
    backoffs.values().removeIf(backoff -> now - backoff.until > MAX_BACKOFF * timeoutNanos);
    Optional<Voter> best =
        candidates.stream()
            .filter(voter -> leader == self && isEligible(voter.id, now))
            .max(Comparator.comparingInt(Voter::priority));
    best.ifPresent(voter -> backOff(voter.id, now));
    return best.stream().mapToLong(Voter::id).findAny();
  }

  private boolean isEligible(long id, long now) {
    Backoff backoff = backoffs.get(id);
    return now - healthySince.getOrDefault(id, now) >= HEALTHY_TIME * timeoutNanos
        && (backoff == null || now - backoff.until >= 0);
  }

  private void backOff(long id, long now) {
    Backoff last = backoffs.get(id);
    long length =
        last == null
            ? MIN_BACKOFF * timeoutNanos
            : Math.min(2 * last.length, MAX_BACKOFF * timeoutNanos);
    backoffs.put(id, new Backoff(length, now + length));
  }
}
