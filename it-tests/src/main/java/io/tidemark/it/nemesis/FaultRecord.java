package io.tidemark.it.nemesis;

/**
 * One fault as it was. Times are of this JVM's monotonic clock.
 *
 * @param scheduled what was planned
 * @param members whom it hit
 * @param startNanos when it began
 * @param healedNanos when it was undone
 * @param readyNanos when every member served again and had caught up; 0 if that took too long
 * @param failoverMillis after how long another member led, if it hit the leader so that one had to;
 *     else -1
 * @param evidence what shows that it took effect; empty if nothing does
 */
public record FaultRecord(
    ScheduledFault scheduled,
    String members,
    long startNanos,
    long healedNanos,
    long readyNanos,
    long failoverMillis,
    String evidence) {
  /** Whether it took effect. */
  public boolean isEffective() {
    return !evidence.isEmpty();
  }

  /** From healing until every member served again, in milliseconds; -1 if they didn't. */
  public long recoveryMillis() {
    return readyNanos == 0 ? -1 : (readyNanos - healedNanos) / 1_000_000;
  }
}
