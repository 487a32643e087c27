package io.tidemark.mvcc.model;

/** The field by which a range result is sorted. Ties are in ascending key order. */
public enum SortTarget {
  KEY,
  VERSION,
  CREATE,
  MOD,
  VALUE
}
