package io.tidemark.mvcc.model;

/** The revision is below the compact revision, which is {@link #nearestRevision()}. */
public final class CompactedException extends RevisionException {
  private static final long serialVersionUID = 1L;

  public CompactedException(long requested, long compactRevision) {
    super(
        "revision " + requested + " is compacted, the oldest one kept is " + compactRevision,
        requested,
        compactRevision);
  }
}
