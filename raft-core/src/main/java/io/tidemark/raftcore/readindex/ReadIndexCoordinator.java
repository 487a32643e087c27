package io.tidemark.raftcore.readindex;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of ReadIndex (Raft dissertation, section 6.4). The commit index is returned
 * only after a quorum has acknowledged, in the leader's term, an AppendEntries request that was
 * sent after the round began, or has confirmed the term in {@linkplain #readIndex(String, long) the
 * request itself}.
 *
 * <p>One round is in flight at a time; all requests that arrive meanwhile share the next round. No
 * clock or leader lease is involved, so a paused or partitioned leader never returns a stale index.
 * Thread-safe; never blocks. Futures complete on the calling thread or on a Ratis reply thread.
 *
 * <p>Compare etcd-raft's {@code readOnly}, {@code ReadOnlySafe} and {@code MsgReadIndex}.
 */
public final class ReadIndexCoordinator {
  private final LeadershipView leadershipView;

  @GuardedBy("this")
  private @Nullable Round current;

  @GuardedBy("this")
  private @Nullable CompletableFuture<Long> nextRound;

  public ReadIndexCoordinator(LeadershipView leadershipView) {
    this.leadershipView = leadershipView;
  }

  /**
   * Requests a read index.
   *
   * @return a future with the index; fails with {@link NotLeaderException} if this member is not a
   *     ready leader
   */
  public CompletableFuture<Long> readIndex() {
    DeferredResults results = new DeferredResults();
    CompletableFuture<Long> future;
    synchronized (this) {
      if (current != null) {
        if (nextRound == null) {
          nextRound = new CompletableFuture<>();
        }
        return nextRound;
      }
      future = new CompletableFuture<>();
      startRound(future, results);
    }
    results.run();
    return future;
  }

  /**
   * Requests a read index for a follower. If the follower and this member are in the same term and
   * form a quorum, as they do in a cluster of three, no round is needed: a leader of a later term
   * needs the vote of one of them, so there was none when the follower's reads arrived.
   *
   * @param followerTerm the follower's term at a time after its reads arrived, or 0 if unknown
   * @return see {@link #readIndex()}
   */
  public CompletableFuture<Long> readIndex(String followerId, long followerTerm) {
    if (isLeaderOf(followerTerm)) {
      long index = leadershipView.commitIndex();
      // Check again, so that the index and the configuration are those of that term's leader.
      if (leadershipView.hasQuorum(followerId::equals) && isLeaderOf(followerTerm)) {
        return CompletableFuture.completedFuture(index);
      }
    }
    return readIndex();
  }

  /** Ratis ends a leadership before it adopts a later term, so the term must be read first. */
  private boolean isLeaderOf(long term) {
    return leadershipView.term() == term && leadershipView.isLeaderReady();
  }

  /** Handles a follower's reply to an AppendEntries request or heartbeat. */
  public void onReply(HeartbeatTarget heartbeatTarget, boolean success, long term, long callId) {
    DeferredResults results = new DeferredResults();
    synchronized (this) {
      Round round = current;
      if (round == null) {
        return;
      }
      Long firstCallId = round.firstCallIds.get(heartbeatTarget);
      if (firstCallId == null || !success || term != round.term) {
        return;
      }
      if (callId - firstCallId < 0) {
        // This ack is for a request sent before the round began, so it does not count. The round's
        // own heartbeat may have been dropped because too many were in flight: send another.
        heartbeatTarget.triggerHeartbeat();
        return;
      }
      if (round.acknowledged.add(heartbeatTarget.id())) {
        finishIfConfirmed(round, results);
      }
    }
    results.run();
  }

  /**
   * Sends a heartbeat on a new or replaced replication stream, so that its follower can acknowledge
   * the ReadIndex round in flight.
   */
  public void onFollowerAdded(HeartbeatTarget heartbeatTarget) {
    synchronized (this) {
      Round round = current;
      if (round == null) {
        return;
      }
      round.firstCallIds.put(heartbeatTarget, heartbeatTarget.nextCallId());
    }
    heartbeatTarget.triggerHeartbeat();
  }

  /**
   * Fails the current and the next round, because this member is no longer known to be the leader.
   */
  public void onLeadershipLost() {
    DeferredResults results = new DeferredResults();
    synchronized (this) {
      failAll(results);
    }
    results.run();
  }

  /**
   * Triggers heartbeats to the followers that have not acknowledged the current round, or fails the
   * round if leadership was lost. Called several times a second while a round is in flight.
   *
   * @return whether there was a round, in which case another tick is needed
   */
  public boolean tick() {
    DeferredResults results = new DeferredResults();
    List<HeartbeatTarget> unacknowledged = new ArrayList<>();
    synchronized (this) {
      Round round = current;
      if (round == null) {
        return false;
      }
      if (!leadershipView.isLeaderReady() || leadershipView.term() != round.term) {
        failAll(results);
      } else {
        finishIfConfirmed(round, results);
        for (HeartbeatTarget heartbeatTarget : round.firstCallIds.keySet()) {
          if (!round.acknowledged.contains(heartbeatTarget.id())) {
            unacknowledged.add(heartbeatTarget);
          }
        }
      }
    }
    results.run();
    unacknowledged.forEach(HeartbeatTarget::triggerHeartbeat);
    return true;
  }

  @GuardedBy("this")
  private void startRound(CompletableFuture<Long> future, DeferredResults results) {
    long term = leadershipView.term();
    if (!leadershipView.isLeaderReady()) {
      results.fail(future);
      return;
    }
    Round round = new Round(future, term, leadershipView.commitIndex());
    List<HeartbeatTarget> followers = leadershipView.followers();
    for (HeartbeatTarget heartbeatTarget : followers) {
      round.firstCallIds.put(heartbeatTarget, heartbeatTarget.nextCallId());
    }
    current = round;
    if (!finishIfConfirmed(round, results)) {
      followers.forEach(HeartbeatTarget::triggerHeartbeat);
    }
  }

  @GuardedBy("this")
  private boolean finishIfConfirmed(Round round, DeferredResults results) {
    if (!leadershipView.hasQuorum(round.acknowledged::contains)) {
      return false;
    }
    current = null;
    if (leadershipView.isLeaderReady() && leadershipView.term() == round.term) {
      results.complete(round.future, round.index);
    } else {
      results.fail(round.future);
    }
    CompletableFuture<Long> next = nextRound;
    nextRound = null;
    if (next != null) {
      startRound(next, results);
    }
    return true;
  }

  @GuardedBy("this")
  private void failAll(DeferredResults results) {
    if (current != null) {
      results.fail(current.future);
    }
    if (nextRound != null) {
      results.fail(nextRound);
    }
    current = null;
    nextRound = null;
  }

  private static final class Round {
    final CompletableFuture<Long> future;
    final long term;
    final long index;
    final IdentityHashMap<HeartbeatTarget, Long> firstCallIds = new IdentityHashMap<>();
    final Set<String> acknowledged = new HashSet<>();

    Round(CompletableFuture<Long> future, long term, long index) {
      this.future = future;
      this.term = term;
      this.index = index;
    }
  }

  /** Futures to complete once the lock is released. */
  private static final class DeferredResults {
    private final List<Runnable> actions = new ArrayList<>(2);

    void complete(CompletableFuture<Long> future, long index) {
      actions.add(() -> future.complete(index));
    }

    void fail(CompletableFuture<Long> future) {
      actions.add(() -> future.completeExceptionally(new NotLeaderException()));
    }

    void run() {
      actions.forEach(Runnable::run);
    }
  }
}
