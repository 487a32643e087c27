package io.tidemark.tools.chaos.load;

/**
 * One acquisition of a lock. Times are {@link System#nanoTime} values.
 *
 * @param holder the index of the client
 * @param key the holder's key in the lock's wait queue
 * @param fromRevision the header revision of the {@code Lock} response
 * @param startNanos the time at which that response was received
 * @param endNanos the time just before the holder sent {@code Unlock}
 */
public record LockHoldRecord(
    int holder, String key, long fromRevision, long startNanos, long endNanos) {}
