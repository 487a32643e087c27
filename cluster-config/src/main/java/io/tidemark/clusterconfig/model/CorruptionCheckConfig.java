package io.tidemark.clusterconfig.model;

import java.time.Duration;

/**
 * Settings for the corruption checks, which compare the members' KV hashes.
 *
 * @param initialCheck whether a member compares its hash with its peers' before serving clients
 * @param checkInterval interval of the leader's periodic check; zero disables it
 * @param compactHashCheckInterval interval at which the leader polls for a new compaction and, if
 *     there is one, compares hashes; zero disables this check
 */
public record CorruptionCheckConfig(
    boolean initialCheck, Duration checkInterval, Duration compactHashCheckInterval) {}
