package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.snapshot.SnapshotPins;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.util.Timestamp;

/** Reports the progress of a follower that receives a snapshot to {@link SnapshotPins}. */
record SnapshotRecipient(FollowerInfo follower, boolean pinsLog)
    implements SnapshotPins.FollowerProgress {
  @Override
  public long matchIndex() {
    return follower.getMatchIndex();
  }

  @Override
  public Timestamp lastResponseTime() {
    return follower.getLastRpcResponseTime();
  }
}
