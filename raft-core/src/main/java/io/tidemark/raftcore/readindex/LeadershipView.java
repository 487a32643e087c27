package io.tidemark.raftcore.readindex;

import java.util.List;
import java.util.function.Predicate;

/** The leader state that {@link ReadIndexCoordinator} reads. No method blocks. */
public interface LeadershipView {
  /** Returns whether this member is the leader and has committed an entry of its own term. */
  boolean isLeaderReady();

  long term();

  long commitIndex();

  /**
   * Returns whether this member and the peers that match {@code acknowledged} form a majority of
   * the voters. During joint consensus they must also form a majority of the old voters.
   */
  boolean hasQuorum(Predicate<String> acknowledged);

  /** Returns the current replication streams to the followers. */
  List<HeartbeatTarget> followers();
}
