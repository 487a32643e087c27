package io.tidemark.common.log;

/** The term and index of a Raft log entry, such as the last one that a store has applied. */
public record LogPosition(long term, long index) {
  /** The position of a store that has applied no entry. */
  public static final LogPosition INITIAL = new LogPosition(0, -1);

  /** Compares the terms, and then the indexes, as the Raft paper does in section 5.4.1. */
  public boolean isAfter(LogPosition other) {
    return term != other.term ? term > other.term : index > other.index;
  }
}
