package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/** Evaluates the compares of a transaction, like etcd's {@code applyCompares}. */
final class CompareEvaluator {
  private static final Comparator<ByteString> UNSIGNED =
      ByteString.unsignedLexicographicalComparator();

  private CompareEvaluator() {}

  /** Returns true if every compare succeeds or the list is empty. */
  static boolean evaluateAll(KvView view, List<Compare> compares, Consumer<KeyValue> onCompared) {
    for (Compare compare : compares) {
      if (!evaluate(view, compare, onCompared)) {
        return false;
      }
    }
    return true;
  }

  private static boolean evaluate(KvView view, Compare compare, Consumer<KeyValue> onCompared) {
    boolean withValue = compare.getTarget() == Compare.CompareTarget.VALUE;
    if (compare.getRangeEnd().isEmpty()) {
      KeyValue kv = view.get(compare.getKey(), withValue);
      if (kv == null) {
        return matchesMissingKey(compare);
      }
      onCompared.accept(kv);
      return matches(compare, kv);
    }
    // Stops at the first mismatch, so the last key decides.
    boolean[] result = {matchesMissingKey(compare)};
    view.forEach(
        new KeyRange(compare.getKey(), compare.getRangeEnd()),
        withValue,
        kv -> {
          onCompared.accept(kv);
          result[0] = matches(compare, kv);
          return result[0];
        });
    return result[0];
  }

  /**
   * Evaluates a compare against a missing key, whose version, revisions and lease are zero. A value
   * compare always fails, because a missing value cannot be distinguished from an empty one on the
   * wire.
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
      case UNRECOGNIZED -> true; // as in etcd, an unknown operator succeeds
    };
  }

  /**
   * Compares the target field with the operand. A missing operand, or one for a different target,
   * is zero or empty.
   */
  private static int compareTarget(Compare compare, KeyValue kv) {
    return switch (compare.getTarget()) {
      case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
      case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
      case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
      case LEASE -> Long.compare(kv.getLease(), compare.getLease());
      case VALUE -> UNSIGNED.compare(kv.getValue(), compare.getValue());
      case UNRECOGNIZED -> 0; // as in etcd, an unknown target compares as equal
    };
  }
}
