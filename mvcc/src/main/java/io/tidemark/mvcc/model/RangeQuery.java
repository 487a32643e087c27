package io.tidemark.mvcc.model;

import java.util.Objects;

/**
 * A range read. {@code revision <= 0} means the newest one of what is read; {@code limit <= 0}
 * means no limit. {@code keysOnly} leaves the values out; {@code countOnly} leaves the entries out.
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

  /** Whether every pair of the range has to be read, whatever the limit. */
  public boolean requiresFullScan() {
    return !countOnly && !(isInKeyOrder() && bounds.isUnset());
  }

  /** Whether pairs are wanted as they come. */
  public boolean isInKeyOrder() {
    return target == SortTarget.KEY && order != SortOrder.DESCEND;
  }

  /** How many keys {@code range} holds now. */
  public static RangeQuery count(KeyRange range) {
    return new RangeQuery(
        range, 0, 0, SortOrder.NONE, SortTarget.KEY, true, true, RevisionBounds.NONE);
  }

  /** Everything in {@code range} at {@code revision}, in key order. */
  public static RangeQuery of(KeyRange range, long revision) {
    return new RangeQuery(
        range, revision, 0, SortOrder.NONE, SortTarget.KEY, false, false, RevisionBounds.NONE);
  }
}
