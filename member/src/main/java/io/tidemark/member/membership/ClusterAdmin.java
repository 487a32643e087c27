package io.tidemark.member.membership;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.LeadershipTransferResult;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Lists the members of the cluster, and moves its leadership.
 *
 * <p>Thread-safe; a method blocks only if it says so. A future never completes exceptionally, and
 * completes on a member thread that must not be blocked.
 */
public interface ClusterAdmin {
  /** Returns the last applied member list, which is empty before the first entry. */
  List<Member> members();

  /**
   * Adds the voters to a member list that an election already needs, although there is no leader to
   * commit their entries. A pending removal is not shown, because it may yet be lost. May block on
   * disk I/O.
   */
  List<Member> withPendingVoters(List<Member> applied);

  /** Returns whether this member is a learner. Cheap enough to be called for every RPC. */
  boolean isLearner();

  /**
   * Waits until the other voters have applied all committed entries, for at most a quarter of the
   * election timeout. A voter that took longer is not waited for until it has been prompt again.
   */
  CompletableFuture<Void> awaitOtherVoters();

  /**
   * Transfers leadership to another voting member, provided that this member is the leader. The
   * future completes within {@code timeout}.
   */
  CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId, Duration timeout);

  /** Like {@link #transferLeadership(long, Duration)}, with the request timeout. */
  CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId);
}
