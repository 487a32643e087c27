package io.tidemark.raftcore.readindex;

import java.util.List;
import java.util.function.Predicate;

/**
 * What {@link ReadIndexCoordinator} needs to know of this member's leadership. Calls don't block.
 */
public interface LeadershipView {
  /** Whether this member leads and has committed an entry of its own term. */
  boolean isLeaderReady();

  /** The current term. */
  long term();

  /** The highest committed index. */
  long commitIndex();

  /**
   * Whether this member and those for which {@code acknowledged} holds are a majority of the
   * voters, and of the previous voters too while the configuration changes.
   */
  boolean hasQuorum(Predicate<String> acknowledged);

  /** The current lines to the followers. */
  List<HeartbeatTarget> followers();
}
