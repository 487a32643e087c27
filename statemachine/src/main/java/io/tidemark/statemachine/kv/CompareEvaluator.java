package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.CompareTargetExtension;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evaluates the compares of one transaction, like etcd's {@code applyCompares}.
 *
 * <p>The compares of ranges, including the nested ones, are evaluated together when the first is
 * needed. The store may pass any number of deleted keys between two existing ones, which no limit
 * can count, because it differs between members. They are thus not passed again for each compare.
 */
final class CompareEvaluator {
  private static final Comparator<ByteString> UNSIGNED =
      ByteString.unsignedLexicographicalComparator();

  private final TxnRequest request;
  private final KvView view;
  private final Consumer<KeyValue> onCompared;
  private final IdentityHashMap<Compare, Boolean> rangeResults = new IdentityHashMap<>(0);

  /** For the same reason, the history of a key is searched only once. */
  private final SortedMap<ByteString, Long> deletions = new TreeMap<>(UNSIGNED);

  CompareEvaluator(TxnRequest request, KvView view, Consumer<KeyValue> onCompared) {
    this.request = request;
    this.view = view;
    this.onCompared = onCompared;
  }

  /** Returns true if each of these compares of the transaction succeeds. */
  boolean evaluateAll(List<Compare> compares) {
    for (Compare compare : compares) {
      if (!evaluate(compare)) {
        return false;
      }
    }
    return true;
  }

  private boolean evaluate(Compare compare) {
    if (compare.getRangeEnd().isEmpty()) {
      KeyValue kv = view.get(compare.getKey(), needsValue(compare));
      if (kv == null) {
        return isLastChange(compare) ? matchesDeletion(compare) : matchesMissingKey(compare);
      }
      onCompared.accept(kv);
      return matches(compare, kv);
    }
    if (rangeResults.isEmpty()) {
      rangeCompares(request)
          .sorted(Comparator.comparing(Compare::getKey, UNSIGNED))
          .collect(Collectors.partitioningBy(CompareEvaluator::needsValue))
          .forEach(this::evaluateRanges);
    }
    return Objects.requireNonNull(rangeResults.get(compare));
  }

  private boolean matchesDeletion(Compare compare) {
    long revision = deletions.computeIfAbsent(compare.getKey(), view::deletionRevision);
    KeyValue tombstone =
        KeyValue.newBuilder().setKey(compare.getKey()).setModRevision(revision).build();
    onCompared.accept(tombstone);
    return matches(compare, tombstone);
  }

  private static boolean isLastChange(Compare compare) {
    return compare.getTargetValue() == CompareTargetExtension.LAST_CHANGE_VALUE;
  }

  private static Stream<Compare> rangeCompares(TxnRequest txn) {
    return Stream.concat(
        txn.getCompareList().stream().filter(compare -> !compare.getRangeEnd().isEmpty()),
        Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
            .filter(RequestOp::hasRequestTxn)
            .flatMap(nested -> rangeCompares(nested.getRequestTxn())));
  }

  /** Scans the union of the ranges, except where all compares have failed. */
  private void evaluateRanges(boolean withValues, List<Compare> ascending) {
    Queue<Compare> pending = new ArrayDeque<>();
    KeyRangeSet union = new KeyRangeSet();
    for (Compare compare : ascending) {
      rangeResults.put(compare, matchesMissingKey(compare));
      if (!rangeOf(compare).isEmpty()) {
        union.add(rangeOf(compare));
        pending.add(compare);
      }
    }
    for (KeyRange part : union.intersection(KeyRange.ALL)) {
      boolean hasKeys = true;
      while (!pending.isEmpty() && part.contains(pending.element().getKey())) {
        Compare first = pending.remove();
        List<Compare> open = new ArrayList<>(List.of(first));
        if (hasKeys) {
          KeyRange rest = new KeyRange(first.getKey(), part.rangeEnd());
          view.forEach(rest, withValues, kv -> visit(kv, pending, open));
          hasKeys = open.isEmpty();
        }
      }
    }
  }

  /** Returns whether any compare that has begun needs the next key. */
  private boolean visit(KeyValue kv, Queue<Compare> pending, List<Compare> open) {
    while (!pending.isEmpty() && UNSIGNED.compare(pending.element().getKey(), kv.getKey()) <= 0) {
      open.add(pending.remove());
    }
    open.removeIf(compare -> {
      onCompared.accept(kv);
      if (!rangeOf(compare).contains(kv.getKey())) {
        return true;
      }
      boolean matches = matches(compare, kv);
      rangeResults.put(compare, matches);
      return !matches;
    });
    return !open.isEmpty();
  }

  private static KeyRange rangeOf(Compare compare) {
    return new KeyRange(compare.getKey(), compare.getRangeEnd());
  }

  private static boolean needsValue(Compare compare) {
    return compare.getTarget() == Compare.CompareTarget.VALUE;
  }

  /**
   * Evaluates a compare against a missing key, whose version, revisions and lease are zero. A value
   * compare always fails, because a missing value cannot be distinguished from an empty one on the
   * wire.
   */
  private static boolean matchesMissingKey(Compare compare) {
    return !needsValue(compare) && matches(compare, KeyValue.getDefaultInstance());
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
    return switch (isLastChange(compare) ? Compare.CompareTarget.MOD : compare.getTarget()) {
      case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
      case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
      case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
      case LEASE -> Long.compare(kv.getLease(), compare.getLease());
      case VALUE -> UNSIGNED.compare(kv.getValue(), compare.getValue());
      case UNRECOGNIZED -> 0; // as in etcd, an unknown target compares as equal
    };
  }
}
