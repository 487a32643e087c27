package io.tidemark.common.log;

/** The term and index of the last Raft entry applied to a store. */
public record AppliedPosition(long term, long index) {
  /** The position of a store that has applied no entry. */
  public static final AppliedPosition INITIAL = new AppliedPosition(0, -1);

  /** Compares the terms, and then the indexes, as the Raft paper does in section 5.4.1. */
  public boolean isAfter(AppliedPosition other) {
    return term != other.term ? term > other.term : index > other.index;
  }
}
