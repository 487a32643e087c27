package io.tidemark.tools.chaos.load;

/**
 * The history of a lease with one key, which was kept alive for a while and then left to expire.
 * Times are {@link System#nanoTime} values.
 *
 * @param key the attached key, which is deleted when the lease expires
 * @param ttlSeconds the granted TTL
 * @param lastRenewalSentNanos the time at which the last acknowledged keep-alive was sent
 * @param lastResponseNanos the time at which its response, or else that of the grant, arrived
 * @param lastAttemptNanos the completion time of the last keep-alive attempt, acknowledged or not
 * @param notFoundNanos the time at which a keep-alive reported the lease as not found, or 0 if none
 *     did
 */
public record LeaseLifetimeRecord(
    String key,
    long ttlSeconds,
    long lastRenewalSentNanos,
    long lastResponseNanos,
    long lastAttemptNanos,
    long notFoundNanos) {}
