package io.tidemark.it.history;

/**
 * One compaction request. Times are of this JVM's monotonic clock.
 *
 * @param revision reads below this revision fail once the compaction is applied
 * @param beganNanos just before the request was sent
 * @param acknowledgedNanos just after it succeeded; {@link Long#MAX_VALUE} if it did not
 */
public record CompactionRecord(long revision, long beganNanos, long acknowledgedNanos) {}
