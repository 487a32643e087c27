package io.tidemark.statemachine.feature;

/**
 * The limits that decide the outcome of a command when it is applied. They belong to a {@link
 * FeatureLevel} and ignore a member's flags and memory, so that all members reach the same outcome.
 *
 * @param maxResponseBytes the total size of an entry's responses. The minimum heap of 192 MiB must
 *     also hold the Raft log cache and the batch.
 * @param maxSupersededBytes once an entry has replaced or deleted this many bytes, its remaining
 *     commands must be proposed again
 * @param maxReplacedBytes the total size of the values that one transaction overwrites. They are
 *     moved to the history in the same write, which needs twice their size in memory.
 * @param maxKeptValueBytes the total size of the values that one transaction keeps with {@code
 *     ignore_value}, which it holds on the heap
 * @param maxScannedKeys the number of keys that the ranges of one transaction may scan. A scan
 *     blocks all other writes; this bounds the stall to a few seconds.
 * @param maxExpiredKeys once lease expiry has deleted this many keys in an entry, its remaining
 *     expiries must be proposed again
 * @param maxStoredResultBytes the size up to which an entry's results are stored for deduplication
 * @param maxLeaseTtlSeconds the largest TTL of a lease
 */
public record ApplyLimits(
    long maxResponseBytes,
    long maxSupersededBytes,
    long maxReplacedBytes,
    long maxKeptValueBytes,
    long maxScannedKeys,
    int maxExpiredKeys,
    int maxStoredResultBytes,
    long maxLeaseTtlSeconds) {

  ApplyLimits withMaxLeaseTtlSeconds(long seconds) {
    return new ApplyLimits(
        maxResponseBytes,
        maxSupersededBytes,
        maxReplacedBytes,
        maxKeptValueBytes,
        maxScannedKeys,
        maxExpiredKeys,
        maxStoredResultBytes,
        seconds);
  }
}
