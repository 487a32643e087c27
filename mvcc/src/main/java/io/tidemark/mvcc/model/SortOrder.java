package io.tidemark.mvcc.model;

/** The sort direction of a range result. */
public enum SortOrder {
  /** No explicit order; results are ascending by the sort target. */
  NONE,
  ASCEND,
  DESCEND
}
