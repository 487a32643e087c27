package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.metrics.PeerMetrics;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;

/** The metrics of the AppendEntries requests to one follower. Thread-safe. */
record AppendEntriesMetrics(
    PeerMetrics.Peer peerMetrics,
    Timekeeper entries,
    Timekeeper heartbeats,
    LongCounter commitNotifications) {
  static AppendEntriesMetrics of(
      String follower, RatisMetricRegistry registry, PeerMetrics peerMetrics) {
    return new AppendEntriesMetrics(
        peerMetrics.peer(follower),
        registry.timer(follower + "_latency"),
        registry.timer(follower + "_latency_heartbeat"),
        registry.counter(follower + "_commit_notices"));
  }
}
