package io.tidemark.clusterconfig.model;

import java.time.Duration;

/**
 * Settings for automatic compaction of the key history.
 *
 * @param mode whether retention is measured in time or in revisions
 * @param retentionRevisions revisions to retain in {@code REVISION} mode; 0 in the other mode or if
 *     disabled
 * @param retentionPeriod time to retain in {@code PERIODIC} mode; zero in the other mode or if
 *     disabled
 */
public record AutoCompactionConfig(Mode mode, long retentionRevisions, Duration retentionPeriod) {

  /** The values of {@code --auto-compaction-mode}. */
  public enum Mode {
    PERIODIC,
    REVISION
  }

  public boolean enabled() {
    return retentionRevisions > 0 || !retentionPeriod.isZero();
  }
}
