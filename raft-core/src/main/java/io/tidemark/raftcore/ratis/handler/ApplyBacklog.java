package io.tidemark.raftcore.ratis.handler;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/**
 * Limits the committed entries that a follower has received but not applied. Ratis caches them, and
 * evicts at most one segment at a time, so a follower that catches up would fill its heap.
 *
 * <p>The entries are counted in intervals of half the limit. After each interval, the follower
 * reads no further entries until it has applied the interval before. The leader then keeps them in
 * its log. Uncommitted entries never delay a request, because it may be needed to commit them.
 * Thread-safe.
 */
public final class ApplyBacklog {
  private final AppliedIndexTracker applied;
  private final long intervalBytes;

  @GuardedBy("this")
  private long bytes;

  /** The last index of the previous interval. */
  @GuardedBy("this")
  private long intervalEnd;

  public ApplyBacklog(AppliedIndexTracker applied, long maxBytes) {
    this.applied = applied;
    this.intervalBytes = maxBytes / 2;
  }

  /** Counts a request, and runs an action, which must not block, once the next may be read. */
  void onReceived(AppendEntriesRequestProto request, long commitIndex, Runnable readNext) {
    applied.whenReached(Math.min(count(request), commitIndex), readNext);
  }

  /** Returns the index that must be applied before the next request is read. */
  private synchronized long count(AppendEntriesRequestProto request) {
    bytes += request.getSerializedSize();
    if (bytes < intervalBytes) {
      return -1;
    }
    long previousEnd = intervalEnd;
    bytes = 0;
    intervalEnd = request.getEntries(request.getEntriesCount() - 1).getIndex();
    return previousEnd;
  }
}
