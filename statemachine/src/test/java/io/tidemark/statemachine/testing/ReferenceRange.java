package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeRequest.SortOrder;
import io.tidemark.api.etcdserverpb.RangeRequest.SortTarget;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;

/**
 * A reference implementation of Range over a sorted map. Sorting is stable, so ties stay in key
 * order.
 */
final class ReferenceRange {
  private static final Comparator<ByteString> UNSIGNED =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString OPEN = ByteString.copyFrom(new byte[1]);

  private ReferenceRange() {}

  static boolean contains(ByteString key, ByteString end, ByteString candidate) {
    if (end.isEmpty()) {
      return key.equals(candidate);
    }
    boolean from = UNSIGNED.compare(candidate, key) >= 0;
    return from && (end.equals(OPEN) || UNSIGNED.compare(candidate, end) < 0);
  }

  static List<KeyValue> select(
      NavigableMap<ByteString, KeyValue> kvs, ByteString key, ByteString end) {
    List<KeyValue> selected = new ArrayList<>();
    for (KeyValue kv : kvs.values()) {
      if (contains(key, end, kv.getKey())) {
        selected.add(kv);
      }
    }
    return selected;
  }

  static RangeResponse execute(
      RangeRequest request, NavigableMap<ByteString, KeyValue> kvs, long headerRevision) {
    List<KeyValue> all = select(kvs, request.getKey(), request.getRangeEnd());
    RangeResponse.Builder response =
        RangeResponse.newBuilder()
            .setHeader(ReferenceStateMachine.header(headerRevision))
            .setCount(all.size());
    if (request.getCountOnly()) {
      return response.build();
    }
    long limit = Math.max(0, request.getLimit());
    boolean plain = request.getSortOrder() == SortOrder.NONE && !hasFilters(request);
    List<KeyValue> kept = new ArrayList<>(all);
    if (plain && limit > 0 && kept.size() > limit + 1) {
      kept = new ArrayList<>(kept.subList(0, (int) limit + 1)); // truncate before sorting
    }
    kept.removeIf(kv -> !matchesFilters(request, kv));
    sort(request, kept);
    if (limit > 0 && kept.size() > limit) {
      kept = kept.subList(0, (int) limit);
      response.setMore(true);
    }
    for (KeyValue kv : kept) {
      response.addKvs(request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv);
    }
    return response.build();
  }

  private static void sort(RangeRequest request, List<KeyValue> kept) {
    SortOrder order = request.getSortOrder();
    if (order == SortOrder.NONE && request.getSortTarget() == SortTarget.KEY) {
      return;
    }
    Comparator<KeyValue> byTarget = comparator(request.getSortTarget());
    kept.sort(order == SortOrder.DESCEND ? byTarget.reversed() : byTarget);
  }

  private static Comparator<KeyValue> comparator(SortTarget target) {
    return switch (target) {
      case KEY -> Comparator.comparing(KeyValue::getKey, UNSIGNED);
      case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
      case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
      case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
      case VALUE -> Comparator.comparing(KeyValue::getValue, UNSIGNED);
      case UNRECOGNIZED -> throw new AssertionError("unchecked sort target");
    };
  }

  private static boolean hasFilters(RangeRequest request) {
    return request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0;
  }

  private static boolean matchesFilters(RangeRequest request, KeyValue kv) {
    return within(kv.getModRevision(), request.getMinModRevision(), request.getMaxModRevision())
        && within(
            kv.getCreateRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  private static boolean within(long value, long min, long max) {
    return (min == 0 || value >= min) && (max == 0 || value <= max);
  }
}
