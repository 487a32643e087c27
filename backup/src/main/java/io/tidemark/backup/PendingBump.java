package io.tidemark.backup;

import io.tidemark.statemachine.stamp.ClockBump;
import java.io.IOException;

/**
 * The bump that a restore leaves to the new cluster.
 *
 * @param highest the highest revision in the archive, which may be above the restored one; 0 for a
 *     snapshot file
 */
public record PendingBump(ClockBump rule, long highest) {
  /** The bump for a snapshot file, of which nothing is known but its own revision. */
  public static final PendingBump OF_FILE = new PendingBump(ClockBump.DEFAULT, 0);

  /**
   * Returns the value of {@code --bump-revision} that takes a file at {@code revision} above all
   * revisions that are known.
   */
  public String toFlagValue(long revision, long timeMillis) {
    return ClockBump.revisionAt(timeMillis) > Math.max(highest, revision)
        ? "auto"
        : Long.toString(amountFor(revision));
  }

  /** Fails if the bump of a store at {@code revision} needs the clock, and cannot use it. */
  void check(long revision, long timeMillis) throws IOException {
    if (rule.needsClock()) {
      ClockBump.requireClock(
          Math.max(highest, revision),
          timeMillis,
          "give `--bump-revision %d --mark-compacted` (with --restore-url: --restore-bump-revision=%d)"
              .formatted(amountFor(revision), ClockBump.MARGIN));
    }
  }

  private long amountFor(long revision) {
    return Math.max(0, highest - revision) + ClockBump.MARGIN;
  }
}
