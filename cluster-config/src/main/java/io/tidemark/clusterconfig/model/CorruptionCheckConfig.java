package io.tidemark.clusterconfig.model;

import java.time.Duration;

/**
 * Comparison of what the members hold.
 *
 * @param initialCheck whether a member compares itself with the others before it serves
 * @param checkInterval how often the leader compares all; zero for never
 * @param compactHashCheckInterval how often the leader looks whether there was a compaction, after
 *     which it compares all; zero for never
 */
public record CorruptionCheckConfig(
    boolean initialCheck, Duration checkInterval, Duration compactHashCheckInterval) {}
