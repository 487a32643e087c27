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
  private final Duration threshold;
  private Duration silentFor = Duration.ZERO;

  /**
   * Nothing is wrong yet.
   *
   * @param threshold the age of the last news from which on it is worth a warning
   */
  public LeaderContactMonitor(String member, Duration threshold) {
    this.member = member;
    this.threshold = threshold;
  }

  /**
   * Looks at how old the last news is.
   *
   * @param index the member's own applied index
   * @param revision revision of its own store
   * @return whether there is silence now
   */
  public boolean check(Duration age, long index, long revision) {
    boolean silent = age.compareTo(threshold) > 0;
    if (silent && silentFor.isZero()) {
      LOG.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("elapsed", GoDuration.formatMillis(age.toNanos()))
          .addKeyValue("revision", revision)
          .addKeyValue("applied-index", index)
          .log("no heartbeat from the leader; serializable reads may be stale");
    } else if (!silent && !silentFor.isZero()) {
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("elapsed", GoDuration.formatMillis(silentFor.toNanos()))
          .addKeyValue("revision", revision)
          .addKeyValue("applied-index", index)
          .log("heartbeats from the leader have resumed");
    }
    silentFor = silent ? age : Duration.ZERO;
    return silent;
  }
}
