package io.tidemark.mvcc.model;

/**
 * Thrown if a requested revision is not readable. It is an expected result, so it has no stack
 * trace.
 */
public abstract sealed class RevisionException extends RuntimeException
    permits CompactedException, FutureRevisionException {
  private static final long serialVersionUID = 1L;

  RevisionException(String message) {
    super(message, null, false, false);
  }

  /** Returns {@code requested}, or throws if it is outside {@code [compactRevision, revision]}. */
  public static long check(long requested, long compactRevision, long revision) {
    if (requested > revision) {
      throw new FutureRevisionException(requested, revision);
    }
    if (requested < compactRevision) {
      throw new CompactedException(requested, compactRevision);
    }
    return requested;
  }
}
