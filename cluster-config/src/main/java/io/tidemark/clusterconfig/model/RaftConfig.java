package io.tidemark.clusterconfig.model;

/**
 * Pace of the replicated log.
 *
 * @param heartbeatIntervalMillis between a leader's checks of its quorum
 * @param electionTimeoutMillis election time-out; at least five heartbeats, at most 50,000
 * @param snapshotCount applied entries after which a snapshot is due
 * @param snapshotCatchupEntries entries kept for followers that lag behind a snapshot
 * @param unsafeNoFsync leave out fsync (loses data on power failure)
 */
public record RaftConfig(
    int heartbeatIntervalMillis,
    int electionTimeoutMillis,
    long snapshotCount,
    long snapshotCatchupEntries,
    boolean unsafeNoFsync) {}
