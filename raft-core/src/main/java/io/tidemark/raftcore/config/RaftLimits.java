package io.tidemark.raftcore.config;

import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.common.memory.MemoryBudget;

/**
 * Size limits of the Raft log and the write path.
 *
 * @param segmentBytes the size at which a log segment is rolled
 * @param preallocatedBytes the preallocation size of a log segment
 * @param purgeGap the minimum number of entries that one log purge removes; since an entry may be
 *     as large as the largest request, a value above 1 weakens the bound on the log size
 * @param minSnapshotBytes the log bytes between two snapshots of a small store
 * @param snapshotBytes the most log bytes between two snapshots; the log holds two such intervals,
 *     the entries appended while a snapshot is taken, and one segment, or more while a snapshot is
 *     sent to a follower
 * @param snapshotEntries the number of entries between two snapshots, or 0 to trigger on bytes only
 * @param catchUpEntries the minimum number of entries that a purge leaves before the snapshot,
 *     whatever their size
 * @param batchBytes the maximum size of an entry with more than one command
 * @param inFlightBytes the maximum size of the entries that a member has proposed and not yet
 *     applied; a larger entry is sent alone
 */
public record RaftLimits(
    long segmentBytes,
    long preallocatedBytes,
    int purgeGap,
    long minSnapshotBytes,
    long snapshotBytes,
    long snapshotEntries,
    long catchUpEntries,
    int batchBytes,
    long inFlightBytes) {
  private static final long MIB = 1 << 20;

  /**
   * The largest Raft entry, the same on all members: the largest request that any member may accept
   * plus its envelope. No flag changes it, since an entry that one member cannot receive or read
   * back would stall replication or keep that member from starting.
   */
  public static final int MAX_ENTRY_BYTES = MemberLimits.MAX_REQUEST_BYTES_LIMIT + (1 << 20);

  /**
   * The maximum size of a log record: an entry plus Ratis's IDs and term. Ratis calls it the
   * appender's buffer byte limit. A larger record makes the leader step down, and the log reader
   * rejects it.
   */
  public static final int MAX_RECORD_BYTES = MAX_ENTRY_BYTES + 1024;

  /** Returns the default limits for the heap of {@link MemoryBudget#DEFAULT}. */
  public static RaftLimits defaults() {
    return defaults(MemoryBudget.DEFAULT.heap());
  }

  /** Returns the default limits for a heap. */
  public static RaftLimits defaults(MemoryBudget.Heap heap) {
    return new RaftLimits(
        heap.logSegmentBytes(), MIB / 4, 1, 32 * MIB, 192 * MIB, 0, 0, (int) MIB, 4 * MIB);
  }

  /**
   * Returns how many bytes of already applied log are retained at startup for lagging followers; 32
   * MiB by default.
   */
  public long retainedLogBytesAtStart() {
    return snapshotBytes / 6;
  }

  /**
   * Returns a copy that takes a snapshot at least every {@code entries} entries. Values of 10,000
   * or more are ignored, so that only {@code snapshotBytes} triggers snapshots.
   *
   * @param catchUp the new {@link #catchUpEntries}
   */
  public RaftLimits withSnapshotEntries(long entries, long catchUp) {
    boolean byCount = entries < 10_000;
    return new RaftLimits(
        byCount ? MIB : segmentBytes,
        byCount ? Math.min(preallocatedBytes, MIB) : preallocatedBytes,
        purgeGap,
        minSnapshotBytes,
        snapshotBytes,
        byCount ? entries : snapshotEntries,
        catchUp,
        batchBytes,
        inFlightBytes);
  }

  /** Returns a copy that keeps as much of the log for a small store as for a large one. */
  public RaftLimits withLongestLog() {
    return new RaftLimits(
        segmentBytes,
        preallocatedBytes,
        purgeGap,
        snapshotBytes,
        snapshotBytes,
        snapshotEntries,
        catchUpEntries,
        batchBytes,
        inFlightBytes);
  }
}
