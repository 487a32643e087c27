package io.tidemark.mvcc.model;

/**
 * Thrown if the requested revision is above the current revision. The counterpart of etcd's {@code
 * ErrFutureRev}.
 */
public final class FutureRevisionException extends RevisionException {
  private static final long serialVersionUID = 1L;

  public FutureRevisionException(long requested, long revision) {
    super("revision " + requested + " is a future revision; the current revision is " + revision);
  }
}
