package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The operations on the Raft group that membership management needs. Thread-safe; a method blocks
 * only if it says so.
 */
public interface ReplicationGroup {
  /** Returns whether this member is the leader and has applied all entries of earlier terms. */
  boolean isLeaderReady();

  /**
   * Returns the commands of the configuration changes that are in this member's log and not yet
   * applied, oldest first. They may never be committed. May block on disk I/O.
   */
  List<ByteString> unappliedChanges();

  /** Returns whether this member's log may have a configuration entry after an index. */
  boolean hasConfigurationAfter(long index);

  /**
   * Appends one entry that holds both a configuration and the command which gives the state machine
   * the same members. The previous configuration commits the entry, so it never waits for a new
   * member. A leader that removes itself steps down once the entry is committed.
   *
   * @param next differs from the current configuration by at most one voter
   * @param appliedIndex the applied index at which the caller has derived {@code next}
   * @return the entry's index, or empty if this member is not the leader, or its log has a
   *     configuration after {@code appliedIndex}
   */
  OptionalLong changeConfiguration(ConfState next, ByteString command, long appliedIndex);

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

  /**
   * Returns each follower's match index by peer ID, or nothing if this member is not the leader.
   */
  Map<String, Long> matchIndexes();

  /** Sets the IDs of the members that are read replicas, which may include this member. */
  void setReadReplicas(Set<Long> ids);

  /** Returns whether this member is a read replica. */
  boolean isReadReplica();
}
