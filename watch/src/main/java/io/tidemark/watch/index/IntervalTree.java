package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Distinct ranges, to find all that contain a key: a treap ordered by (start, end), each node
 * knowing the furthest end below it. A lookup costs O(log n + matches) for ranges that don't nest
 * deeply. Thread: one.
 *
 * @param <M> who is interested
 */
final class IntervalTree<M> {
  /** Unknown to clients: ranges that come in an order that fits them would make a list. */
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

  void remove(IntervalNode<M> span) {
    root = remove(root, span);
  }

  boolean isEmpty() {
    return root == null;
  }

  /** Adds every span that contains the key. */
  void find(ByteString key, List<IntervalNode<M>> found) {
    find(root, key, found);
  }

  /** Adds every span. */
  void all(List<IntervalNode<M>> spans) {
    all(root, spans);
  }

  private static <M> void all(@Nullable IntervalNode<M> node, List<IntervalNode<M>> spans) {
    if (node != null) {
      all(node.left, spans);
      spans.add(node);
      all(node.right, spans);
    }
  }

  private static <M> void find(
      @Nullable IntervalNode<M> node, ByteString key, List<IntervalNode<M>> found) {
    IntervalNode<M> at = node;
    while (at != null && reaches(at.furthestEnd, key)) {
      find(at.left, key, found);
      if (KeyComparator.compare(at.range.key(), key) > 0) {
        return;
      }
      if (reaches(at.end, key)) {
        found.add(at);
      }
      at = at.right;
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
    update(node);
    update(top);
    return top;
  }

  private static <M> @Nullable IntervalNode<M> remove(
      @Nullable IntervalNode<M> node, IntervalNode<M> span) {
    if (node == null) {
      return null;
    }
    if (node == span) {
      return merge(node.left, node.right);
    }
    if (compare(span.range, node) < 0) {
      node.left = remove(node.left, span);
    } else {
      node.right = remove(node.right, span);
    }
    update(node);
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
      update(left);
      return left;
    }
    right.left = merge(left, right.left);
    update(right);
    return right;
  }

  private static <M> void update(IntervalNode<M> node) {
    node.furthestEnd = further(further(node.end, node.left), node.right);
  }

  private static <M> @Nullable ByteString further(
      @Nullable ByteString end, @Nullable IntervalNode<M> child) {
    if (child == null || end == null) {
      return end;
    }
    ByteString other = child.furthestEnd;
    return other == null || KeyComparator.compare(other, end) > 0 ? other : end;
  }

  private static boolean reaches(@Nullable ByteString end, ByteString key) {
    return end == null || KeyComparator.compare(key, end) < 0;
  }

  private static <M> int compare(KeyRange range, IntervalNode<M> node) {
    int order = KeyComparator.compare(range.key(), node.range.key());
    return order != 0 ? order : KeyComparator.compare(range.rangeEnd(), node.range.rangeEnd());
  }
}
