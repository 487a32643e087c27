package io.tidemark.statemachine.feature;

/**
 * The limits that decide the outcome of a command when it is applied. They belong to a {@link
 * FeatureLevel} and ignore a member's flags and memory, so that all members reach the same outcome.
 *
 * @param maxResponseBytes the total size of an entry's responses. They are on the heap until the
 *     entry is committed.
 * @param maxSupersededBytes once an entry has replaced or deleted this many bytes, its remaining
 *     commands must be proposed again
 * @param maxReplacedBytes the total size of the values that one transaction overwrites. Moving them
 *     to the history blocks all other writes.
 * @param maxKeptValueBytes the total size of the values that one transaction keeps with {@code
 *     ignore_value}, which it holds on the heap
 * @param maxScannedKeys the work that the reads of one command may do, in {@link
 *     io.tidemark.mvcc.model.WorkUnits}. A scan blocks all other writes.
 * @param maxExpiredKeys once lease expiry has deleted this many keys in an entry, its remaining
 *     expiries must be proposed again
 * @param maxStoredResultBytes the size up to which an entry's results are stored for deduplication
 * @param maxLeaseTtlSeconds the largest TTL of a lease
 * @param maxOperations the operations and compares of an entry's transactions, including nested
 *     ones. A transaction that exceeds it must be proposed again, unless it is the entry's first.
 * @param maxVisitedKeys once an entry's scans have visited this many keys, its remaining commands
 *     with scans must be proposed again, so that other clients' writes can go in between
 */
public record ApplyLimits(
    long maxResponseBytes,
    long maxSupersededBytes,
    long maxReplacedBytes,
    long maxKeptValueBytes,
    long maxScannedKeys,
    int maxExpiredKeys,
    int maxStoredResultBytes,
    long maxLeaseTtlSeconds,
    int maxOperations,
    long maxVisitedKeys) {

  public ApplyLimits withMaxScannedKeys(long keys) {
    return new ApplyLimits(
        maxResponseBytes,
        maxSupersededBytes,
        maxReplacedBytes,
        maxKeptValueBytes,
        keys,
        maxExpiredKeys,
        maxStoredResultBytes,
        maxLeaseTtlSeconds,
        maxOperations,
        maxVisitedKeys);
  }

  ApplyLimits withMaxLeaseTtlSeconds(long seconds) {
    return new ApplyLimits(
        maxResponseBytes,
        maxSupersededBytes,
        maxReplacedBytes,
        maxKeptValueBytes,
        maxScannedKeys,
        maxExpiredKeys,
        maxStoredResultBytes,
        seconds,
        maxOperations,
        maxVisitedKeys);
  }
}
