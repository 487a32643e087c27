package io.tidemark.raftcore.membership;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The replicating group as membership needs it. Any thread; nothing blocks. */
public interface ReplicationGroup {
  /** Whether this member leads and has applied everything of earlier terms. */
  boolean isLeaderReady();

  /** The configuration that this member's log has. */
  ConfState confState();

  /**
   * Replaces the configuration, if this member leads. Completes, never exceptionally, with whether
   * the new one is in force; false after a time-out may still become true.
   */
  CompletableFuture<Boolean> setConfiguration(Set<Long> voters, Set<Long> learners);

  /** Makes the most advanced of some voters lead. Never completes exceptionally. */
  CompletableFuture<Boolean> transferLeadership(Collection<Long> candidates);

  /** Whether a member answered this leader within an election timeout. */
  boolean isRecentlyActive(long id);

  /**
   * Whether this leader has a replication stream to a member that has not failed since the member's
   * last response. Unlike {@link #isRecentlyActive}, it stays true for a member that is only slow.
   */
  boolean isConnected(long id);

  /** The newest index of this member's log. */
  long lastIndex();

  /** Whether a member's log reaches an index, as this leader knows it. */
  boolean hasReplicated(long id, long index);

  /** Whether a member holds nine tenths of this leader's log or more, as etcd wants it. */
  boolean isCaughtUp(long id);
}
