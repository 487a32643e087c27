package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * One distinct range with everybody interested in exactly it, a node of the {@link IntervalTree}.
 *
 * @param <M> who is interested
 */
final class IntervalNode<M> {
  final KeyRange range;
  @Nullable WatcherSet<M> sets;

  /** Exclusive end; null reaches over all keys. */
  final @Nullable ByteString end;

  final int priority;
  @Nullable IntervalNode<M> left;
  @Nullable IntervalNode<M> right;

  /** The furthest end in this subtree; null reaches over all keys. */
  @Nullable ByteString maxEnd;

  IntervalNode(KeyRange range, int priority) {
    this.range = range;
    this.end = range.isUnbounded() ? null : range.rangeEnd();
    this.maxEnd = end;
    this.priority = priority;
  }
}
