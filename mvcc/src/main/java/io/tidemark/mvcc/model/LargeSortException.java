package io.tidemark.mvcc.model;

/** Thrown instead of sorting more keys than a view allows. */
public final class LargeSortException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final long estimatedBytes;

  public LargeSortException(long estimatedBytes) {
    super(null, null, false, false); // it is routine, and needs no stack trace
    this.estimatedBytes = estimatedBytes;
  }

  /** Returns the heap that the sort needs if its other keys are as long as the first ones. */
  public long estimatedBytes() {
    return estimatedBytes;
  }
}
