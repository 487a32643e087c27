package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * A node of the {@link IntervalTree}: one distinct range and the watcher sets on exactly that
 * range.
 *
 * @param <M> the watcher type
 */
final class IntervalNode<M> {
  final KeyRange range;
  @Nullable WatcherSet<M> sets;

  /** The exclusive end, or null if unbounded. */
  final @Nullable ByteString end;

  final int priority;
  @Nullable IntervalNode<M> left;
  @Nullable IntervalNode<M> right;

  /** The greatest end in this subtree, or null if unbounded. */
  @Nullable ByteString maxEnd;

  IntervalNode(KeyRange range, int priority) {
    this.range = range;
    this.end = range.isUnbounded() ? null : range.rangeEnd();
    this.maxEnd = end;
    this.priority = priority;
  }
}
