package io.tidemark.mvcc.model;

/**
 * Thrown if the requested revision is below the compact revision. The counterpart of etcd's {@code
 * ErrCompacted}.
 */
public final class CompactedException extends RevisionException {
  private static final long serialVersionUID = 1L;

  public CompactedException(long requested, long compactRevision) {
    super(
        "revision "
            + requested
            + " has been compacted; the compact revision is "
            + compactRevision);
  }
}
