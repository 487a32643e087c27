package io.tidemark.statemachine.feature;

/**
 * The limits that decide the outcome of a command when it is applied. They belong to a {@link
 * FeatureLevel} and ignore a member's flags and memory, so that all members reach the same outcome.
 *
 * @param maxResponseBytes the key-values that an entry's responses hold. Further ones are read from
 *     the history, by the member that responds.
 * @param maxSupersededBytes once an entry has replaced or deleted this many bytes, its remaining
 *     commands must be proposed again
 * @param maxKeptValueBytes the total size of the values that one transaction keeps with {@code
 *     ignore_value}, which it holds on the heap
 * @param maxScannedKeys the keys that one command may compare or check permissions for. Each KiB of
 *     their keys and compared values counts as another key. A scan blocks all other writes.
 * @param maxExpiredKeys once lease expiry has deleted this many keys in an entry, its remaining
 *     expiries must be proposed again
 * @param maxStoredResultBytes the size up to which an entry's results are stored for deduplication
 * @param maxLeaseTtlSeconds the largest TTL of a lease
 * @param maxOperations the operations and compares of an entry's transactions, including nested
 *     ones. A transaction that exceeds it must be proposed again, unless it is the entry's first.
 * @param maxVisitedKeys once an entry has compared, checked or deleted this many keys, its
 *     remaining commands with scans must be proposed again, so that other clients' writes can go in
 *     between
 */
public record ApplyLimits(
    long maxResponseBytes,
    long maxSupersededBytes,
    long maxKeptValueBytes,
    long maxScannedKeys,
    int maxExpiredKeys,
    int maxStoredResultBytes,
    long maxLeaseTtlSeconds,
    int maxOperations,
    long maxVisitedKeys) {}
