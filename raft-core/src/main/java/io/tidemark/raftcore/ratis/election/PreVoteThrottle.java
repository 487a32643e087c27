package io.tidemark.raftcore.ratis.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps a peer that sends PreVote requests continuously from suppressing this member's elections.
 *
 * <p>Ratis resets its election timer after each pre-vote that it grants (etcd does so only after a
 * real vote). A member that can send but not receive keeps requesting pre-votes, so the other
 * members never campaign and the cluster has no leader. After granting a candidate two pre-votes in
 * one term, this member therefore rejects its requests for twice the maximum randomized election
 * timeout, which is long enough for this member to campaign.
 *
 * <p>Thread-safe; the state is guarded by this object's lock.
 */
public final class PreVoteThrottle {
  /**
   * A candidate is throttled after this many granted pre-votes in a term. Two, because the first
   * may have reached it too late.
   */
  private static final int MAX_GRANTS_PER_TERM = 2;

  private final long throttleNanos;

  @GuardedBy("this")
  private final Map<String, Grants> grants = new HashMap<>();

  /** The pre-votes granted to a candidate in its latest term. */
  private record Grants(long term, int count, long lastNanos) {}

  public PreVoteThrottle(Duration electionTimeout) {
    this.throttleNanos =
        RatisProperties.randomizedTimeoutMax(electionTimeout).multipliedBy(2).toNanos();
  }

  /**
   * Returns whether to abort the candidate's PreVote request.
   *
   * @param now a {@link System#nanoTime} value
   */
  public synchronized boolean isThrottled(String candidate, long term, long now) {
    Grants previous = grants.get(candidate);
    return previous != null
        && previous.term == term
        && previous.count >= MAX_GRANTS_PER_TERM
        && now - previous.lastNanos < throttleNanos;
  }

  /** Records that this member has granted a pre-vote. */
  public synchronized void recordGrant(String candidate, long term, long now) {
    Grants previous = grants.get(candidate);
    int before = previous != null && previous.term == term ? previous.count : 0;
    grants.put(candidate, new Grants(term, before + 1, now));
  }
}
