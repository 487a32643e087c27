package io.tidemark.clusterconfig.model;

import java.time.Duration;

/**
 * Bounds on what clients may ask and store.
 *
 * @param quotaBackendBytes size at which writes are refused; -1 is no limit, never 0
 * @param storeMemoryBytes what the store may use for caches and for what isn't written out yet
 * @param compactionBatchLimit key versions in one batch of a physical compaction; positive
 * @param compactionSleepInterval pause between those batches
 * @param maxTxnOps operations in each list of a transaction
 * @param maxRequestBytes serialized size of one write request
 * @param maxConcurrentStreams HTTP/2 streams of one client connection, up to 2^32-1
 * @param maxLearners non-voting members at a time
 * @param watchProgressNotifyInterval idle time after which a watcher that asked for it hears of
 *     progress
 * @param warningApplyDuration applying for longer than this is logged
 * @param warningUnaryRequestDuration answering for longer than this is logged
 */
public record MemberLimits(
    long quotaBackendBytes,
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
   * The largest value of {@code --max-request-bytes}. It is part of the peer protocol and of the
   * log format: every member replicates and reads back requests of this size, whatever its own
   * flag.
   */
  public static final int MAX_REQUEST_BYTES_LIMIT = 16 << 20;
}
