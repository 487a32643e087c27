package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An interval tree that finds all ranges containing a key. It is a treap ordered by (start, end) in
 * which each node stores the greatest end in its subtree. A lookup costs O(log n + matches) unless
 * the ranges nest deeply. Not thread-safe.
 *
 * @param <M> the watcher type
 */
final class IntervalTree<M> {
  /**
   * The source of treap priorities. They are random, so that clients cannot turn the tree into a
   * list by the order in which they add ranges.
   */
  private final SplittableRandom priorities = new SplittableRandom();

  private @Nullable IntervalNode<M> root;

  IntervalNode<M> getOrAdd(KeyRange range) {
    IntervalNode<M> node = root;
    while (node != null) {
      int order = compare(range, node);
      if (order == 0) {
        return node;
      }
      node = order < 0 ? node.left : node.right;
    }
    IntervalNode<M> added = new IntervalNode<>(range, priorities.nextInt());
    root = insert(root, added);
    return added;
  }

  void remove(IntervalNode<M> target) {
    root = remove(root, target);
  }

  boolean isEmpty() {
    return root == null;
  }

  /** Adds every node whose range contains {@code key} to {@code found}. */
  void stab(ByteString key, List<IntervalNode<M>> found) {
    stab(root, key, found);
  }

  /** Visits, in order, the nodes whose ranges overlap {@code range}, which must not be empty. */
  void forEach(KeyRange range, Consumer<IntervalNode<M>> visitor) {
    forEach(root, range.key(), range.isUnbounded() ? null : range.exclusiveEnd(), visitor);
  }

  private static <M> void forEach(
      @Nullable IntervalNode<M> node,
      ByteString start,
      @Nullable ByteString end,
      Consumer<IntervalNode<M>> visitor) {
    if (node == null || !isBeforeEnd(node.maxEnd, start)) {
      return;
    }
    forEach(node.left, start, end, visitor);
    if (isBeforeEnd(end, node.range.key())) {
      if (isBeforeEnd(node.end, start)) {
        visitor.accept(node);
      }
      forEach(node.right, start, end, visitor);
    }
  }

  private static <M> void stab(
      @Nullable IntervalNode<M> node, ByteString key, List<IntervalNode<M>> found) {
    IntervalNode<M> current = node;
    while (current != null && isBeforeEnd(current.maxEnd, key)) {
      stab(current.left, key, found);
      if (KeyComparator.compare(current.range.key(), key) > 0) {
        return;
      }
      if (isBeforeEnd(current.end, key)) {
        found.add(current);
      }
      current = current.right;
    }
  }

  private static <M> IntervalNode<M> insert(@Nullable IntervalNode<M> node, IntervalNode<M> added) {
    if (node == null) {
      return added;
    }
    IntervalNode<M> top = node;
    if (compare(added.range, node) < 0) {
      node.left = insert(node.left, added);
      if (node.left.priority < node.priority) {
        top = node.left;
        node.left = top.right;
        top.right = node;
      }
    } else {
      node.right = insert(node.right, added);
      if (node.right.priority < node.priority) {
        top = node.right;
        node.right = top.left;
        top.left = node;
      }
    }
    updateMaxEnd(node);
    updateMaxEnd(top);
    return top;
  }

  private static <M> @Nullable IntervalNode<M> remove(
      @Nullable IntervalNode<M> node, IntervalNode<M> target) {
    if (node == null) {
      return null;
    }
    if (node == target) {
      return merge(node.left, node.right);
    }
    if (compare(target.range, node) < 0) {
      node.left = remove(node.left, target);
    } else {
      node.right = remove(node.right, target);
    }
    updateMaxEnd(node);
    return node;
  }

  private static <M> @Nullable IntervalNode<M> merge(
      @Nullable IntervalNode<M> left, @Nullable IntervalNode<M> right) {
    if (left == null) {
      return right;
    }
    if (right == null) {
      return left;
    }
    if (left.priority < right.priority) {
      left.right = merge(left.right, right);
      updateMaxEnd(left);
      return left;
    }
    right.left = merge(left, right.left);
    updateMaxEnd(right);
    return right;
  }

  private static <M> void updateMaxEnd(IntervalNode<M> node) {
    node.maxEnd = maxEndOf(maxEndOf(node.end, node.left), node.right);
  }

  private static <M> @Nullable ByteString maxEndOf(
      @Nullable ByteString end, @Nullable IntervalNode<M> child) {
    if (child == null || end == null) {
      return end;
    }
    ByteString other = child.maxEnd;
    return other == null || KeyComparator.compare(other, end) > 0 ? other : end;
  }

  private static boolean isBeforeEnd(@Nullable ByteString end, ByteString key) {
    return end == null || KeyComparator.compare(key, end) < 0;
  }

  private static <M> int compare(KeyRange range, IntervalNode<M> node) {
    int order = KeyComparator.compare(range.key(), node.range.key());
    return order != 0 ? order : KeyComparator.compare(range.rangeEnd(), node.range.rangeEnd());
  }
}
