package io.tidemark.it.load;

/**
 * Somebody asked a member to change the cluster's members, or for a list of them after such a
 * change was acknowledged. Times are of this JVM's monotonic clock.
 *
 * @param what of {@link #ADD}, {@link #REMOVE}, {@link #LIST}
 * @param member who was asked
 * @param learner that it is about; 0 if its id isn't known
 * @param outcome {@link #DONE}, {@link #WRONG}, or the status instead of an answer
 */
public record MemberChangeRecord(
    String what, int member, long learner, String outcome, long beganNanos, long endedNanos) {
  /** A learner is added. */
  public static final String ADD = "add";

  /** It is removed again. */
  public static final String REMOVE = "remove";

  /** A linearizable list. */
  public static final String LIST = "list";

  /** It was answered; a list shows what was acknowledged before. */
  public static final String DONE = "done";

  /** A list doesn't. */
  public static final String WRONG = "wrong";

  /** Whether it was answered as it should be. */
  public boolean isSuccess() {
    return outcome.equals(DONE);
  }

  /** Whether a change was acknowledged. */
  public boolean isAcknowledgedChange() {
    return isSuccess() && !what.equals(LIST);
  }

  /** Whether a list contradicts what was acknowledged. */
  public boolean isInconsistent() {
    return outcome.equals(WRONG);
  }
}
