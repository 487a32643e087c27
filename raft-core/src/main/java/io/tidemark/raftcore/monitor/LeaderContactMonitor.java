package io.tidemark.raftcore.monitor;

import io.tidemark.clusterconfig.types.GoDuration;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says in the log when a member hears nothing of its leader's commit index any more, and when it
 * does again: in between, what it serves from its own store may be old. Thread: timer.
 */
public final class LeaderContactMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderContactMonitor.class);

  private final String member;
  private final Duration bound;
  private Duration longest = Duration.ZERO;

  /**
   * Nothing is wrong yet.
   *
   * @param bound the age of the last news from which on it is worth a warning
   */
  public LeaderContactMonitor(String member, Duration bound) {
    this.member = member;
    this.bound = bound;
  }

  /**
   * Looks at how old the last news is.
   *
   * @param index the member's own applied index
   * @param revision revision of its own store
   * @return whether there is silence now
   */
  public boolean look(Duration age, long index, long revision) {
    boolean silent = age.compareTo(bound) > 0;
    if (silent && longest.isZero()) {
      LOG.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("elapsed", GoDuration.millis(age.toNanos()))
          .addKeyValue("revision", revision)
          .addKeyValue("applied-index", index)
          .log("no heartbeat from the leader; serializable reads may be stale");
    } else if (!silent && !longest.isZero()) {
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("elapsed", GoDuration.millis(longest.toNanos()))
          .addKeyValue("revision", revision)
          .addKeyValue("applied-index", index)
          .log("heartbeats from the leader have resumed");
    }
    longest = silent ? age : Duration.ZERO;
    return silent;
  }
}
