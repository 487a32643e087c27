package io.tidemark.clusterconfig.model;

/** How far a restore or a recovery raises the revision. */
public sealed interface RevisionBump {
  /** Leaves room for many restores within the 18 digits of a revision in an archive. */
  long MAX_AMOUNT = 1_000_000_000_000_000L;

  /** Keeps the revision and the history. */
  RevisionBump NONE = new Amount(0);

  /** The value {@code auto}: above the revisions of every earlier restore and recovery. */
  record Auto() implements RevisionBump {}

  /** A number of revisions that the user has chosen. */
  record Amount(long revisions) implements RevisionBump {
    public Amount {
      if (revisions < 0) {
        throw new IllegalArgumentException("the revision bump must not be negative");
      }
    }
  }
}
