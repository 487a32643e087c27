package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import java.util.Comparator;
import java.util.List;

/** Tells whether a transaction's conditions hold. */
final class CompareEvaluator {
  private static final Comparator<ByteString> UNSIGNED =
      ByteString.unsignedLexicographicalComparator();

  private CompareEvaluator() {}

  /** True if every compare holds; true for none. */
  static boolean evaluateAll(KvView view, List<Compare> compares) {
    for (Compare compare : compares) {
      if (!evaluate(view, compare)) {
        return false;
      }
    }
    return true;
  }

  private static boolean evaluate(KvView view, Compare compare) {
    if (compare.getRangeEnd().isEmpty()) {
      KeyValue kv = view.get(compare.getKey());
      return kv == null ? matchesMissingKey(compare) : matches(compare, kv);
    }
    RangeComparison comparison = new RangeComparison(compare);
    view.forEach(new KeyRange(compare.getKey(), compare.getRangeEnd()), comparison::visit);
    return comparison.seen ? comparison.allMatch : matchesMissingKey(compare);
  }

  /**
   * A key that does not exist compares like a pair of zeroes, so that version 0 means "absent". A
   * value cannot be told from an empty one on the wire, so a compare of values is false then,
   * whatever it asks.
   */
  private static boolean matchesMissingKey(Compare compare) {
    return compare.getTarget() != Compare.CompareTarget.VALUE
        && matches(compare, KeyValue.getDefaultInstance());
  }

  private static boolean matches(Compare compare, KeyValue kv) {
    int order = compareTarget(compare, kv);
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case UNRECOGNIZED -> true; // as etcd has it: a relation nobody knows forbids nothing
    };
  }

  /** An operand that is absent, or belongs to another target, counts as zero or empty. */
  private static int compareTarget(Compare compare, KeyValue kv) {
    return switch (compare.getTarget()) {
      case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
      case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
      case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
      case LEASE -> Long.compare(kv.getLease(), compare.getLease());
      case VALUE -> UNSIGNED.compare(kv.getValue(), compare.getValue());
      case UNRECOGNIZED -> 0; // as etcd has it: nothing to compare is equal
    };
  }

  /** Folds the pairs of a range into one verdict; stops at the first pair that fails. */
  private static final class RangeComparison {
    private final Compare compare;
    private boolean seen;
    private boolean allMatch = true;

    RangeComparison(Compare compare) {
      this.compare = compare;
    }

    boolean visit(KeyValue kv) {
      seen = true;
      allMatch = matches(compare, kv);
      return allMatch;
    }
  }
}
