package io.tidemark.tools.chaos.load;

/**
 * One membership operation: a change, or a member list read after an acknowledged change. Times are
 * {@link System#nanoTime} values.
 *
 * @param action {@link #ADD}, {@link #REMOVE} or {@link #LIST}
 * @param member the index of the member that received the request
 * @param learner the ID of the affected learner, or 0 if it is not yet known
 * @param outcome {@link #DONE}, {@link #WRONG}, or the gRPC error status
 */
public record MemberChangeRecord(
    String action, int member, long learner, String outcome, long startNanos, long endNanos) {
  /** A {@code MemberAdd} of a learner. */
  public static final String ADD = "add";

  /** A {@code MemberRemove} of the learner that {@link #ADD} added. */
  public static final String REMOVE = "remove";

  /** A linearizable {@code MemberList}. */
  public static final String LIST = "list";

  /**
   * The outcome of a request that succeeded and, for a member list, reflected the preceding add or
   * remove.
   */
  public static final String DONE = "done";

  /** The outcome of a member list that did not reflect the preceding acknowledged add or remove. */
  public static final String WRONG = "wrong";

  /** Returns whether the operation succeeded with the expected result. */
  public boolean isSuccess() {
    return outcome.equals(DONE);
  }

  /** Returns whether this is an acknowledged add or remove. */
  public boolean isAcknowledgedChange() {
    return isSuccess() && !action.equals(LIST);
  }

  /** Returns whether this is a member list that contradicts an acknowledged change. */
  public boolean isInconsistent() {
    return outcome.equals(WRONG);
  }
}
