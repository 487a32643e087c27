package io.tidemark.mvcc.model;

/** A read asked for a revision that can't be read. Carries no stack trace: it is an answer. */
public abstract sealed class RevisionException extends RuntimeException
    permits CompactedException, FutureRevisionException {
  private static final long serialVersionUID = 1L;

  private final long requestedRevision;
  private final long nearestRevision;

  RevisionException(String message, long requestedRevision, long nearestRevision) {
    super(message, null, false, false);
    this.requestedRevision = requestedRevision;
    this.nearestRevision = nearestRevision;
  }

  /** The revision that was asked for. */
  public long requestedRevision() {
    return requestedRevision;
  }

  /** The nearest revision that could have been read. */
  public long nearestRevision() {
    return nearestRevision;
  }
}
