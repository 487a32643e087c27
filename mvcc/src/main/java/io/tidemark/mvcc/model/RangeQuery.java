package io.tidemark.mvcc.model;

import java.util.Objects;

/**
 * A range query; the counterpart of etcd's {@code RangeRequest}.
 *
 * @param revision the revision to read at; 0 or less for the latest
 * @param limit the maximum number of key-values; 0 or less for no limit
 * @param keysOnly whether to omit the values
 * @param countOnly whether to return only the count
 */
public record RangeQuery(
    KeyRange range,
    long revision,
    long limit,
    SortOrder order,
    SortTarget target,
    boolean keysOnly,
    boolean countOnly,
    RevisionBounds bounds) {

  public RangeQuery {
    Objects.requireNonNull(range, "range");
    Objects.requireNonNull(order, "order");
    Objects.requireNonNull(target, "target");
    Objects.requireNonNull(bounds, "bounds");
  }

  /** Returns the most keys that the query reads, or the maximum if that may be the whole range. */
  public long maxPassedKeys() {
    if (countOnly) {
      return 0;
    }
    return limit > 0 && isInKeyOrder() && bounds.isUnset() ? limit : Long.MAX_VALUE;
  }

  /**
   * Returns whether the result is in ascending or descending key order, and so needs no sorting.
   */
  public boolean isInKeyOrder() {
    return target == SortTarget.KEY;
  }

  /** Returns the same query for another range and revision. */
  public RangeQuery at(KeyRange otherRange, long otherRevision) {
    return new RangeQuery(
        otherRange, otherRevision, limit, order, target, keysOnly, countOnly, bounds);
  }

  /** Returns a query for all key-values in {@code range} at {@code revision}, in key order. */
  public static RangeQuery of(KeyRange range, long revision) {
    return new RangeQuery(
        range, revision, 0, SortOrder.NONE, SortTarget.KEY, false, false, RevisionBounds.NONE);
  }
}
