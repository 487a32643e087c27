package io.tidemark.raftcore.snapshot;

import io.tidemark.raftcore.config.RaftLimits;

/**
 * Decides how much of the log a member keeps. The log holds two snapshot intervals, and is about as
 * large as the store: a follower that has missed more is better served by a snapshot. See section
 * 5.1.2 of the Raft dissertation.
 *
 * @param volumeBytes the size of the log's file system when the member started
 */
public record SnapshotPolicy(RaftLimits limits, long volumeBytes) {
  private static final int INTERVALS_PER_VOLUME = 32;

  /** Returns whether a snapshot is due after so many bytes and entries of the log. */
  boolean isDue(long logBytes, long entries, long storeBytes) {
    return logBytes >= intervalBytes(storeBytes)
        || (limits.snapshotEntries() > 0 && entries >= limits.snapshotEntries());
  }

  private long intervalBytes(long storeBytes) {
    long maxBytes = Math.min(limits.snapshotBytes(), volumeBytes / INTERVALS_PER_VOLUME);
    return Math.min(maxBytes, Math.max(limits.minSnapshotBytes(), storeBytes / 2));
  }

  /** Returns the size above which the log is not kept for any follower that gets a snapshot. */
  long maxPinnedLogBytes() {
    return volumeBytes / 8;
  }
}
