package io.tidemark.raftcore;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Who leads the group, as this member sees it now, and the means to hand leadership over.
 * Thread-safe; only {@link #transferBeforeShutdown} blocks.
 */
public interface Leadership {
  /** A leader's commit index, or -1, and the {@link System#nanoTime} at which it was received. */
  record LeaderCommit(long commitIndex, long observedAtNanos) {
    /** Returns the time since the commit index was received. */
    public Duration age() {
      return Duration.ofNanos(Math.max(0, System.nanoTime() - observedAtNanos));
    }
  }

  /** Returns the current Raft term. */
  long term();

  /**
   * Returns the {@linkplain PeerIds peer ID} of the leader, or null if there is none or the log has
   * stopped. A read replica has no leader after two election timeouts without contact, as a voter
   * would.
   */
  @Nullable String leader();

  /**
   * Returns {@link #leader}, or the leader that this member has last heard from while its disk
   * keeps it from entering a new term.
   */
  @Nullable String newestLeader();

  /**
   * Returns whether this member has a leader, or had one less than an election timeout ago. A
   * leader that has stepped down for lack of a quorum does not count itself.
   */
  boolean hadLeaderRecently();

  /** Returns whether this member is the leader, even if it is not ready to serve yet. */
  boolean isLeader();

  /**
   * Returns the term in which this member is a leader that has applied all earlier entries, or -1.
   */
  long readyLeaderTerm();

  /** Returns whether this member is a candidate or pre-candidate. */
  boolean isCandidate();

  /** Returns the number of leaders that this member has seen since it started. */
  long leaderChanges();

  /**
   * Returns the leader's commit index. Without a leader, returns the previous result, whose age
   * keeps growing. Call it periodically, so that the result is recent when the leader is lost.
   */
  LeaderCommit observeLeaderCommit();

  /**
   * Transfers leadership to another voter. Writes are rejected meanwhile, for at most an election
   * timeout. The future never completes exceptionally.
   */
  CompletableFuture<LeadershipTransferResult> transferTo(long memberId, Duration timeout);

  /**
   * Transfers leadership, if this member has it, to the up-to-date voter that has served longest.
   * Blocks for at most {@code timeout}.
   *
   * @param servingMillis returns for how long the member with an ID has served clients
   */
  void transferBeforeShutdown(Duration timeout, LongUnaryOperator servingMillis);
}
