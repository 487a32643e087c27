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
 * their keys holds the changes up to the position of the last sum, so a sum costs a logarithm, plus
 * the writes between the two. Used by one thread at a time.
 */
final class KeyCountChanges {
  private record Change(int position, ByteString key, ToLongFunction<RevisionReader> delta) {}

  private final List<Change> changes = new ArrayList<>();
  private List<ByteString> keys = List.of();
  private long[] tree = {};
  private int summed;

  /**
   * Adds a change, whose position is not below that of an earlier one.
   *
   * @param delta is given the state before the transaction
   */
  void add(int position, ByteString key, ToLongFunction<RevisionReader> delta) {
    changes.add(new Change(position, key, delta));
    tree = new long[0];
  }

  /** Sums the changes before a position whose keys are below a bound, which is null for none. */
  long sumBelow(int position, @Nullable ByteString bound, RevisionReader before) {
    if (tree.length == 0 || (summed > 0 && changes.get(summed - 1).position >= position)) {
      keys = changes.stream().map(Change::key).sorted(KeyComparator::compare).distinct().toList();
      tree = new long[keys.size() + 1];
      summed = 0;
    }
    for (; summed < changes.size() && changes.get(summed).position < position; summed++) {
      Change change = changes.get(summed);
      long delta = change.delta.applyAsLong(before);
      for (int i = rank(change.key) + 1; i < tree.length; i += Integer.lowestOneBit(i)) {
        tree[i] += delta;
      }
    }
    long sum = 0;
    for (int i = bound == null ? keys.size() : rank(bound); i > 0; i -= Integer.lowestOneBit(i)) {
      sum += tree[i];
    }
    return sum;
  }

  private int rank(ByteString key) {
    int found = Collections.binarySearch(keys, key, KeyComparator::compare);
    return found < 0 ? -found - 1 : found;
  }
}
