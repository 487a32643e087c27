package io.tidemark.mvcc.model;

/** The revision is above the current one, which is {@link #nearestRevision()}. */
public final class FutureRevisionException extends RevisionException {
  private static final long serialVersionUID = 1L;

  public FutureRevisionException(long requested, long revision) {
    super(
        "revision " + requested + " is in the future, the newest one is " + revision,
        requested,
        revision);
  }
}
