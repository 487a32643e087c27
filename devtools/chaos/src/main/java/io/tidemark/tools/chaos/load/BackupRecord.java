package io.tidemark.tools.chaos.load;

/**
 * One backup attempt ({@code Maintenance.Snapshot}). Times are {@link System#nanoTime} values.
 *
 * @param member the index of the member that received the request
 * @param floor the member's local revision before the backup
 * @param revision the latest revision in the file, or 0 if the backup is incomplete
 * @param ceiling the member's local revision after the backup, or 0 if it could not be read
 * @param outcome {@link #COMPLETE}, {@link #DAMAGED} followed by the reason, or the gRPC error
 *     status
 */
public record BackupRecord(
    int member,
    long floor,
    long revision,
    long ceiling,
    String outcome,
    long startNanos,
    long endNanos) {
  /** The download finished and the file's checksum is valid. */
  public static final String COMPLETE = "complete";

  /** The download finished but the file is corrupt. */
  public static final String DAMAGED = "damaged";

  /** Returns whether the backup produced a valid file. */
  public boolean isComplete() {
    return outcome.equals(COMPLETE);
  }
}
