package io.tidemark.common.flow;

/**
 * The work of one client at one priority, which a {@link FairQueue} keeps in FIFO order. The term
 * is that of Kubernetes API Priority and Fairness.
 *
 * @param client the account to which the work is charged
 */
public record Flow(ClientAccount client, Priority priority) {
  /** The member's own work, such as raising an alarm. */
  public static final Flow INTERNAL = new Flow(new ClientAccount("internal"), Priority.HIGH);

  private static final ClientAccount SHARED = new ClientAccount("shared");

  /** Returns the flow for work that is done for several clients at once, or for an unknown one. */
  public static Flow shared(Priority priority) {
    return new Flow(SHARED, priority);
  }
}
