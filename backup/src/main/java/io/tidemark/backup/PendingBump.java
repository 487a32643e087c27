package io.tidemark.backup;

import io.tidemark.statemachine.stamp.ClockBump;

/**
 * The {@link ClockBump} that a restore leaves to the new cluster, for callers that must not depend
 * on the state machine.
 */
public record PendingBump(ClockBump rule) {
  /** The bump for a snapshot file, of which nothing is known but its own revision. */
  public static final PendingBump OF_FILE = new PendingBump(ClockBump.DEFAULT);

  /**
   * Returns the value of {@code --bump-revision} that has this effect on a file at {@code
   * revision}. The file lacks the archive's later revisions, which matter if they are ahead of the
   * clock.
   */
  public String toFlagValue(long revision) {
    return rule.known() < rule.fallback() ? "auto" : Long.toString(rule.fallback() - revision);
  }
}
