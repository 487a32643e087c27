package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sums the changes that the writes of a transaction make to the number of keys. A Fenwick tree over
 * their keys holds the changes from the position of the last sum on, so a sum costs a logarithm,
 * plus the writes between the two. Used by one thread at a time.
 */
final class KeyCountChanges {
  private record Change(int position, ByteString key, ToLongFunction<RevisionReader> delta) {}

  private final List<Change> changes = new ArrayList<>();
  private List<ByteString> keys = List.of();
  private long[] tree = {};

  /** The first change that is in the tree. */
  private int first;

  /**
   * Adds a change, whose position is not below that of an earlier one.
   *
   * @param delta is given the state before the transaction
   */
  void add(int position, ByteString key, ToLongFunction<RevisionReader> delta) {
    changes.add(new Change(position, key, delta));
    tree = new long[0];
  }

  /** Sums the changes from a position on whose keys are below a bound, which is null for none. */
  long sumBelow(int position, @Nullable ByteString bound, RevisionReader before) {
    if (tree.length == 0) {
      keys = changes.stream().map(Change::key).sorted(KeyComparator::compare).distinct().toList();
      tree = new long[keys.size() + 1];
      first = changes.size();
    }
    for (; first > 0 && changes.get(first - 1).position >= position; first--) {
      addToTree(changes.get(first - 1), 1, before);
    }
    for (; first < changes.size() && changes.get(first).position < position; first++) {
      addToTree(changes.get(first), -1, before);
    }
    long sum = 0;
    for (int i = bound == null ? keys.size() : rank(bound); i > 0; i -= Integer.lowestOneBit(i)) {
      sum += tree[i];
    }
    return sum;
  }

  private void addToTree(Change change, int sign, RevisionReader before) {
    long delta = sign * change.delta.applyAsLong(before);
    for (int i = rank(change.key) + 1; i < tree.length; i += Integer.lowestOneBit(i)) {
      tree[i] += delta;
    }
  }

  private int rank(ByteString key) {
    int found = Collections.binarySearch(keys, key, KeyComparator::compare);
    return found < 0 ? -found - 1 : found;
  }
}
