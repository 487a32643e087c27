package io.tidemark.it.load;

/**
 * Somebody asked a member for a backup. Times are of this JVM's monotonic clock.
 *
 * @param member who was asked
 * @param floor the member's own revision before
 * @param revision of the newest entry in the file; 0 without a whole one
 * @param ceiling the newest revision there was after; 0 if nobody said
 * @param outcome {@link #COMPLETE}, {@link #DAMAGED} and why, or the status instead of a file
 */
public record BackupRecord(
    int member,
    long floor,
    long revision,
    long ceiling,
    String outcome,
    long beganNanos,
    long endedNanos) {
  /** It came to its end, and its digest is right. */
  public static final String COMPLETE = "whole";

  /** It came to its end, and can't be used. */
  public static final String DAMAGED = "damaged";

  /** Whether there is a file. */
  public boolean isComplete() {
    return outcome.equals(COMPLETE);
  }
}
