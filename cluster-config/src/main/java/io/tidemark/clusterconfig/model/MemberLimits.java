package io.tidemark.clusterconfig.model;

import java.time.Duration;

/**
 * Request and storage limits of a member.
 *
 * @param quotaBackendBytes storage quota above which writes are rejected; -1 for no quota, never 0
 * @param memoryBytes the memory budget; 0 for the memory of the container or machine
 * @param storeMemoryBytes memory for the RocksDB block cache and memtables; 0 for their share of
 *     the budget
 * @param compactionBatchLimit maximum key versions per batch of a physical compaction; positive
 * @param compactionSleepInterval sleep between compaction batches
 * @param maxTxnOps maximum operations in each list of a transaction
 * @param maxRequestBytes maximum serialized size of a write request
 * @param maxConcurrentStreams maximum HTTP/2 streams per client connection, up to 2^32-1
 * @param maxLearners maximum number of learners in the cluster
 * @param watchProgressNotifyInterval interval between progress notifications to idle watchers that
 *     requested them
 * @param warningApplyDuration an apply that takes longer is logged as slow
 * @param warningUnaryRequestDuration a unary request that takes longer is logged as slow
 */
public record MemberLimits(
    long quotaBackendBytes,
    long memoryBytes,
    long storeMemoryBytes,
    int compactionBatchLimit,
    Duration compactionSleepInterval,
    int maxTxnOps,
    int maxRequestBytes,
    long maxConcurrentStreams,
    int maxLearners,
    Duration watchProgressNotifyInterval,
    Duration warningApplyDuration,
    Duration warningUnaryRequestDuration) {
  /** The default of {@code --max-request-bytes}, as in etcd: 1.5 MiB. */
  public static final int DEFAULT_MAX_REQUEST_BYTES = 1_572_864;

  /**
   * The upper limit of {@code --max-request-bytes}. It is part of the peer protocol and the log
   * format: every member can replicate and read back requests of this size, regardless of its own
   * setting.
   */
  public static final int MAX_REQUEST_BYTES_LIMIT = 16 << 20;

  /**
   * A request above the default limit needs a heap of this many times its size, on every member.
   * Less than half of that is for its copies outside the pool, so that the pool still has room for
   * several such requests.
   */
  public static final int REQUESTS_IN_HEAP = 48;

  /** etcd's allowance for gRPC overhead ({@code grpcOverheadBytes}). */
  private static final int MESSAGE_OVERHEAD_BYTES = 512 * 1024;

  /** Returns a copy with another limit on the size of a request, in bytes. */
  public MemberLimits withMaxRequestBytes(int bytes) {
    return new MemberLimits(
        quotaBackendBytes,
        memoryBytes,
        storeMemoryBytes,
        compactionBatchLimit,
        compactionSleepInterval,
        maxTxnOps,
        bytes,
        maxConcurrentStreams,
        maxLearners,
        watchProgressNotifyInterval,
        warningApplyDuration,
        warningUnaryRequestDuration);
  }

  /** Returns the maximum size of a gRPC message: the largest request plus etcd's allowance. */
  public int maxMessageBytes() {
    return (int) Math.min(Integer.MAX_VALUE, (long) maxRequestBytes + MESSAGE_OVERHEAD_BYTES);
  }
}
