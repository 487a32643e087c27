package io.tidemark.member.monitor;

import io.tidemark.clusterconfig.types.GoDuration;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs when a member stops receiving the leader's commit index, and when contact resumes. In
 * between, serializable reads may be stale. Confined to the timer thread.
 */
public final class LeaderContactMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderContactMonitor.class);

  private final String member;
  private final Duration threshold;
  private Duration silentFor = Duration.ZERO;

  /**
   * Creates a monitor.
   *
   * @param threshold the time without leader contact after which a warning is logged
   */
  public LeaderContactMonitor(String member, Duration threshold) {
    this.member = member;
    this.threshold = threshold;
  }

  /**
   * Logs a message if leader contact was lost or has resumed since the last call.
   *
   * @param age the time since the last contact
   * @param index the local applied index
   * @param revision the revision of the local store
   * @return whether contact is currently lost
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
