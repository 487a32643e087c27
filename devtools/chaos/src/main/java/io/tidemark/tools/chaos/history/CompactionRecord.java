package io.tidemark.tools.chaos.history;

/**
 * One compaction request in a history. Times are {@link System#nanoTime} values.
 *
 * @param revision reads below this revision fail once the compaction is applied
 * @param startNanos the time just before the request was sent
 * @param acknowledgedNanos the time just after it succeeded, or {@link Long#MAX_VALUE} if it did
 *     not
 */
public record CompactionRecord(long revision, long startNanos, long acknowledgedNanos) {}
