package io.tidemark.raftcore.config;

import io.tidemark.common.memory.MemoryBudget;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The configuration of one member's end of the replicated log.
 *
 * @param directory the parent of the log, the snapshots and the leader history
 * @param fsync whether an entry is acknowledged only once it is durable
 * @param listenPeerUrls at least one; either all TCP or all Unix sockets
 * @param heap bounds the entries that are in flight, and those that wait to be applied
 */
public record RaftNodeConfig(
    long clusterId,
    long memberId,
    Path directory,
    boolean fsync,
    List<URI> listenPeerUrls,
    Duration heartbeatInterval,
    Duration electionTimeout,
    RaftLimits limits,
    MemoryBudget.Heap heap) {

  /** Returns the interval at which timeouts are checked. */
  public static Duration tickInterval(Duration electionTimeout) {
    return Duration.ofMillis(Math.max(20, Math.min(100, electionTimeout.toMillis() / 10)));
  }
}
