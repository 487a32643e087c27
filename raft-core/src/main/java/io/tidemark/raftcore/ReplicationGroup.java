package io.tidemark.raftcore;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The operations on the Raft group that membership management needs. Thread-safe; no method blocks.
 */
public interface ReplicationGroup {
  /** Returns whether this member is the leader and has applied all entries of earlier terms. */
  boolean isLeaderReady();

  /** Returns the latest configuration in this member's log. */
  ConfState confState();

  /**
   * Replaces the configuration, provided that this member is the leader. It is safe to add or
   * remove only one voter at a time.
   *
   * @return a future with whether the new configuration is in effect; never completes
   *     exceptionally. After a timeout it holds false, although the change may still take effect.
   */
  CompletableFuture<Boolean> setConfiguration(Set<Long> voters, Set<Long> learners);

  /**
   * Transfers leadership to the most up-to-date candidate. The future never completes
   * exceptionally.
   */
  CompletableFuture<Boolean> transferLeadership(Collection<Long> candidates);

  /** Returns whether a member has responded to this leader within an election timeout. */
  boolean isRecentlyActive(long id);

  /**
   * Returns whether this leader has a replication stream to a member that has not failed since the
   * member's last response. Unlike {@link #isRecentlyActive}, it stays true for a member that is
   * only slow.
   */
  boolean isConnected(long id);

  /** Returns the last index of this member's log. */
  long lastIndex();

  /** Returns whether this leader's match index for a member is at least {@code index}. */
  boolean hasReplicated(long id, long index);

  /**
   * Returns whether a member has replicated at least 90% of this leader's log, which is etcd's
   * criterion for learner promotion.
   */
  boolean isCaughtUp(long id);
}
