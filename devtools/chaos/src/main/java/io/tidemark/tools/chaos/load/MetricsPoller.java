package io.tidemark.tools.chaos.load;

import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.client.Workload;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Scrapes the metrics of every member, and records its role and the state of its watchers. */
public final class MetricsPoller extends Workload<MetricsPoller.Sample> {
  /**
   * What a member reported at one time.
   *
   * @param role {@code leader}, {@code follower}, or {@code down} if the scrape failed
   * @param unsynced the watchers that are unsynced or victims
   * @param installs the snapshots that the member's process has installed
   */
  public record Sample(
      long nanos, int member, String role, long synced, long unsynced, long installs) {}

  private final AtomicLong highestRevision = new AtomicLong();

  private final Duration interval;

  /** Starts one polling thread per member. */
  public MetricsPoller(List<URI> urls, Duration interval) {
    this.interval = interval;
    start("it-metrics-", urls.size(), 0, (member, random) -> poll(member, urls.get(member)));
  }

  private void poll(int member, URI url) {
    long expectedRevision = highestRevision.get();
    boolean behind = false;
    try {
      MemberMetrics metrics = MemberMetrics.of(url);
      long revision = metrics.get("tidemark_watch_dispatched_revision");
      highestRevision.accumulateAndGet(revision, Math::max);
      Sample sample =
          new Sample(
              System.nanoTime(),
              member,
              metrics.get("etcd_server_is_leader") == 1 ? "leader" : "follower",
              metrics.get("tidemark_watch_synced_watchers"),
              metrics.get("etcd_debugging_mvcc_slow_watcher_total"),
              metrics.get("tidemark_snapshot_installs_total"));
      records.add(sample);
      behind =
          sample.unsynced() > 0
              || (revision < expectedRevision && metrics.get("etcd_server_has_leader") == 1);
    } catch (IOException | AssertionError e) {
      // The member is down, or it is starting and lacks some metrics.
      records.add(new Sample(System.nanoTime(), member, "down", 0, 0, 0));
    }
    // The watchers of a member that catches up may be unsynced for only a moment.
    sleep(behind ? interval.dividedBy(20) : interval);
  }
}
