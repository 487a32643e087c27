package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.ratis.workaround.RatisGrpcInternals;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.leader.LogAppender;

/** The metrics of the AppendEntries requests to one follower. Thread-safe. */
record AppendEntriesMetrics(
    PeerMetrics.Peer peerMetrics,
    Timekeeper entries,
    Timekeeper heartbeats,
    LongCounter commitNotifications) {
  static AppendEntriesMetrics of(LogAppender appender, PeerMetrics peerMetrics) {
    String follower = appender.getFollowerId().toString();
    RatisMetricRegistry registry = RatisGrpcInternals.metricRegistry(appender);
    return new AppendEntriesMetrics(
        peerMetrics.peer(follower),
        registry.timer(follower + "_latency"),
        registry.timer(follower + "_latency_heartbeat"),
        registry.counter(follower + "_commit_notices"));
  }
}
