package io.tidemark.mvcc.model;

/** Inclusive bounds on a key's mod and create revisions; 0 means no bound. */
public record RevisionBounds(
    long minModRevision, long maxModRevision, long minCreateRevision, long maxCreateRevision) {
  public static final RevisionBounds NONE = new RevisionBounds(0, 0, 0, 0);

  public boolean isUnset() {
    return minModRevision == 0
        && maxModRevision == 0
        && minCreateRevision == 0
        && maxCreateRevision == 0;
  }

  public boolean matches(long modRevision, long createRevision) {
    return (minModRevision == 0 || modRevision >= minModRevision)
        && (maxModRevision == 0 || modRevision <= maxModRevision)
        && (minCreateRevision == 0 || createRevision >= minCreateRevision)
        && (maxCreateRevision == 0 || createRevision <= maxCreateRevision);
  }
}
