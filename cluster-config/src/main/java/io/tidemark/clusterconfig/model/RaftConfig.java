package io.tidemark.clusterconfig.model;

/**
 * Raft timing, snapshot and fsync settings.
 *
 * @param heartbeatIntervalMillis interval between the leader's heartbeats
 * @param electionTimeoutMillis election timeout; at least five heartbeat intervals, at most 50,000
 * @param snapshotCount number of applied entries that triggers a snapshot; with 10,000 or more,
 *     only the size of the Raft log triggers snapshots
 * @param snapshotCatchupEntries minimum number of entries that a snapshot leaves in the log
 * @param unsafeNoFsync whether to skip fsync of the Raft log, which loses data on power failure
 * @param leaderPriority a leader hands over to a voter with a higher number; not negative
 */
public record RaftConfig(
    int heartbeatIntervalMillis,
    int electionTimeoutMillis,
    long snapshotCount,
    long snapshotCatchupEntries,
    boolean unsafeNoFsync,
    int leaderPriority) {}
