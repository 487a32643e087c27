package io.tidemark.mvcc.model;

/**
 * Thrown if a requested revision is not readable. It is an expected result, so it has no stack
 * trace.
 */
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

  public long requestedRevision() {
    return requestedRevision;
  }

  /** Returns the readable revision closest to the requested one. */
  public long nearestRevision() {
    return nearestRevision;
  }
}
