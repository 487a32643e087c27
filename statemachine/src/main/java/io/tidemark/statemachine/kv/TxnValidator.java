package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.statemachine.feature.ApplyLimits;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that every step of a {@link TxnPlan} can be executed, like etcd's {@code checkTxn}, and
 * enforces limits on memory and scanned keys. This runs before the first step because a transaction
 * must not fail once it has written.
 *
 * <p>Each range is read once in the state before the transaction, where {@link ApplyBudget} counts
 * its work. Executing it takes that work again, and that of passing the transaction's own writes.
 *
 * <p>Each visitor method returns true if validation should continue.
 */
public final class TxnValidator implements TxnPlan.Step.Visitor<Boolean> {
  /**
   * The estimated memory per key-value pair in a response, besides key and value, including the
   * overhead of sorting.
   */
  private static final long KV_OVERHEAD_BYTES = 200;

  /**
   * The size of the largest value that a member accepts, whatever its flags. It decides outcomes,
   * so it cannot follow a higher limit on {@code --max-request-bytes} without a new feature level.
   */
  private static final long MAX_VALUE_BYTES = 16L << 20;

  /** What a key that is not read counts toward the responses: the default limit on a request. */
  private static final long UNREAD_KV_BYTES = 1536 << 10;

  /** What a deleted key adds to {@link ApplyLimits#maxSupersededBytes}, besides its own size. */
  private static final long DELETION_OVERHEAD_BYTES = 768;

  private final ApplyBudget budget;
  private final ApplyLimits limits;
  private final KvView before;
  private final LongPredicate leaseExists;

  /** The widest open-ended delete so far. */
  private @Nullable KeyRange widestOpenEndedDelete;

  private final KeyRangeSet deletedRanges = new KeyRangeSet();
  private long keptValueBytes;
  private boolean hasDeletes;
  private long responseBytes;
  private long putBytes;
  private final NavigableMap<ByteString, Long> putBytesByKey =
      new TreeMap<>(KeyComparator::compare);

  /**
   * The number of multi-key reads, each of which may return everything that the transaction puts.
   */
  private int rangeReads;

  private @Nullable EtcdError error;

  private TxnValidator(ApplyBudget budget, KvView before, LongPredicate leaseExists) {
    this.budget = budget;
    this.limits = budget.limits();
    this.before = before;
    this.leaseExists = leaseExists;
  }

  /**
   * Validates a plan and, if it is valid, reserves its response size in {@code budget}.
   *
   * @param before the state before the transaction; its ranges may throw above {@link
   *     ApplyLimits#maxResponseBytes}
   * @param leaseExists tests whether a lease ID exists
   * @return the first error, or null if all steps can be executed
   */
  public static @Nullable EtcdError validate(
      TxnPlan plan, KvView before, LongPredicate leaseExists, ApplyBudget budget) {
    TxnValidator validator = new TxnValidator(budget, before, leaseExists);
    if (validator.nested(plan)) {
      validator.checkReplacedBytes();
    }
    EtcdError error = validator.error;
    long bytes = validator.responseBytes + validator.rangeReads * validator.putBytes;
    return error == null || error == EtcdError.WRITE_RESPONSE_TOO_LARGE
        ? budget.tryReserve(bytes)
        : error;
  }

  @Override
  public Boolean range(RangeRequest request) {
    RevisionException revisionError = RangeEvaluator.checkRevisionInTxn(request, before);
    error = revisionError == null ? null : RangeEvaluator.toEtcdError(revisionError);
    RangeQuery query = RangeEvaluator.toQuery(request);
    if (error == null && query.revision() == 0) {
      countOwnWrites(query.range(), query.countOnly());
    }
    return error == null && (skipsLongSearch(query) || checkResponseSize(widen(query)));
  }

  /**
   * Skips the scan of a range that searches many keys for one, as etcd's locks and queues do. Its
   * size is bounded without reading it, so only the member that responds has to. It ends the
   * entry's scans, so an entry holds at most one such key.
   */
  private boolean skipsLongSearch(RangeQuery query) {
    if (query.limit() != 1 || !query.requiresFullScan() || !budget.allowsScans()) {
      return false;
    }
    if (query.revision() > 0 || query.target() == SortTarget.VALUE) {
      return false; // The number of current keys does not bound the work of these.
    }
    long keys = count(query.range());
    if (keys < limits.maxVisitedKeys()) {
      return false;
    }
    budget.addWork(keys);
    budget.recordScan(keys, 0);
    responseBytes += UNREAD_KV_BYTES;
    return true;
  }

  @Override
  public Boolean put(PutRequest request) {
    if (request.getLease() != 0 && !leaseExists.test(request.getLease())) {
      error = EtcdError.LEASE_NOT_FOUND;
    } else if ((request.getIgnoreValue() || request.getIgnoreLease())
        && !keyExists(request.getKey())) {
      error = EtcdError.KEY_NOT_FOUND;
    }
    long bytes = KV_OVERHEAD_BYTES + request.getKey().size() + request.getValue().size();
    if (error == null && request.getIgnoreValue()) {
      // Check before adding, so that a single value of any size is allowed.
      error = keptValueBytes > limits.maxKeptValueBytes() ? EtcdError.TXN_KEEPS_TOO_MUCH : null;
      long kept = before.valueBytes(request.getKey());
      keptValueBytes += kept;
      bytes += kept;
    }
    boolean fits =
        error == null
            && (!request.getPrevKv()
                || checkResponseSize(RangeQuery.of(KeyRange.single(request.getKey()), 0)));
    putBytes += bytes;
    putBytesByKey.put(request.getKey(), bytes);
    return fits;
  }

  @Override
  public Boolean deleteRange(DeleteRangeRequest request) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    if (range.isUnbounded() && !isDeleted(range.key())) {
      widestOpenEndedDelete = range;
    }
    budget.addWork(range.isSingle() ? WorkUnits.SEEK : WorkUnits.ITERATOR);
    countOwnWrites(range, /* countsKeys= */ false);
    hasDeletes = true;
    deletedRanges.add(range);
    return (!request.getPrevKv() || checkResponseSize(RangeQuery.of(range, 0)));
  }

  /**
   * Returns a query whose result before the transaction includes every stored key that {@code
   * query} can return after the earlier steps. Each key that they put or delete can make room for
   * another one, of any size, within the query's limit.
   */
  private RangeQuery widen(RangeQuery query) {
    KeyRange range = query.range();
    if (query.limit() == 0
        || query.countOnly()
        || query.revision() > 0
        || range.isSingle()
        || range.isEmpty()) {
      return query;
    }
    long displaced = putsIn(range).size();
    if (hasDeletes) {
      displaced += count(range);
      for (KeyRange remaining : deletedRanges.complementIn(range)) {
        displaced -= count(remaining);
      }
    }
    if (displaced == 0) {
      return query;
    }
    // Without an order or filters, any of the first limit + 1 keys may be returned.
    boolean byKey = query.order() == SortOrder.NONE && query.bounds().isUnset();
    return new RangeQuery(
        range,
        0,
        Math.min(query.limit(), Integer.MAX_VALUE) + displaced + 1,
        query.order(),
        byKey ? SortTarget.KEY : query.target(),
        query.keysOnly() && query.target() != SortTarget.VALUE,
        query.countOnly(),
        query.bounds());
  }

  private Map<ByteString, Long> putsIn(KeyRange range) {
    return range.isUnbounded()
        ? putBytesByKey.tailMap(range.key())
        : putBytesByKey.subMap(range.key(), range.rangeEnd());
  }

  /** Counts the work that a scan spends on the keys that earlier steps have put or deleted. */
  private void countOwnWrites(KeyRange range, boolean countsKeys) {
    if (range.isSingle() || range.isEmpty()) {
      return;
    }
    for (long bytes : putsIn(range).values()) {
      budget.addWork(WorkUnits.UNCOMMITTED_KEY + WorkUnits.ofBytes(bytes));
    }
    List<KeyRange> deleted = deletedRanges.intersection(range);
    if (deleted.isEmpty()) {
      return;
    }
    for (KeyRange part : deleted) {
      // Any further deletions are deferred, and a scan seeks past those.
      long[] remaining = {limits.maxSupersededBytes()};
      before.forEach(
          part,
          kv -> {
            budget.addWork(1);
            remaining[0] -= DELETION_OVERHEAD_BYTES + kv.getKey().size() + kv.getValue().size();
            return remaining[0] > 0;
          });
      if (remaining[0] <= 0) {
        count(part); // Visits the entry's earlier writes, whose deletion is never deferred.
      }
    }
    if (countsKeys) {
      deletedRanges.complementIn(range).forEach(this::count);
    }
  }

  private long count(KeyRange range) {
    return before.range(RangeQuery.count(range)).count();
  }

  /** Reads the overwritten values only if there are enough puts to exceed the limit. */
  private void checkReplacedBytes() {
    long remaining = limits.maxReplacedBytes();
    if (putBytesByKey.size() * MAX_VALUE_BYTES <= remaining) {
      return;
    }
    for (ByteString key : putBytesByKey.keySet()) {
      remaining -= before.valueBytes(key);
      if (remaining < 0) {
        error = EtcdError.TXN_REPLACES_TOO_MUCH;
        return;
      }
    }
  }

  /**
   * Returns whether another read fits in the response limit, assuming that it also returns the
   * transaction's own puts.
   */
  private boolean checkResponseSize(RangeQuery query) {
    if (query.range().isSingle()) {
      responseBytes += putBytesByKey.getOrDefault(query.range().key(), 0L);
    } else {
      rangeReads++;
    }
    try {
      responseBytes += before.range(query).kvs().size();
    } catch (ResponseTooLargeException e) {
      responseBytes = Long.MAX_VALUE / 2;
    }
    error =
        responseBytes + rangeReads * putBytes > limits.maxResponseBytes()
            ? EtcdError.WRITE_RESPONSE_TOO_LARGE
            : null;
    return error == null;
  }

  @Override
  public Boolean nested(TxnPlan plan) {
    for (TxnPlan.Step step : plan.steps()) {
      if (!step.accept(this)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the key will exist when a put with {@code ignore_value} or {@code ignore_lease}
   * runs. The duplicate key check does not cover open-ended deletes, so an earlier step may have
   * deleted the key.
   */
  private boolean keyExists(ByteString key) {
    return !isDeleted(key) && before.get(key) != null;
  }

  private boolean isDeleted(ByteString key) {
    return widestOpenEndedDelete != null && widestOpenEndedDelete.contains(key);
  }
}
