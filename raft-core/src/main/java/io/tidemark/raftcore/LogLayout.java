package io.tidemark.raftcore;

import java.nio.file.Path;
import java.util.UUID;

/** Names the directories of the log and its snapshots within a member's directory. */
public final class LogLayout {
  private LogLayout() {}

  /** Returns the ID of a cluster's Raft group, which its messages and its directory bear. */
  public static UUID groupId(long clusterId) {
    return new UUID(0x7469_6465_6d61_4000L, 0x8000_0000_0000_0000L ^ clusterId);
  }

  /** Returns the parent of the {@link #groupDirectory}. */
  public static Path storageDirectory(Path memberDirectory) {
    return memberDirectory.resolve("raft");
  }

  /** Returns the directory that holds the log and the snapshots. */
  public static Path groupDirectory(Path memberDirectory, long clusterId) {
    return storageDirectory(memberDirectory).resolve(groupId(clusterId).toString());
  }
}
