package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionException;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Looks along a plan for a step that could not be carried out, before the first one is: once a
 * transaction has begun to write, nothing may stop it.
 *
 * <p>Each step answers true if the walk may go on.
 */
public final class TxnValidator implements TxnPlan.Step.Visitor<Boolean> {
  /** What a pair takes in an answer beside key and value, and while answers are sorted. */
  private static final long KV_OVERHEAD_BYTES = 200;

  /**
   * Of ranges that look at each pair before they answer, which may be few. Everybody else's writes
   * wait for that, some seconds at most.
   */
  static final long MAX_SCANNED_KEYS = 4_000_000;

  /** The cost of counting the keys between two deleted ranges, in scanned keys. */
  private static final long GAP_SCAN_COST = 16;

  private final KvView before;
  private final LongPredicate leaseExists;

  /** The widest open-ended delete so far. */
  private @Nullable KeyRange widestOpenEndedDelete;

  private long scannedKeys;
  private long replacedBytes;
  private long keptValueBytes;
  private long deletes;
  private long responseBytes;
  private long putBytes;
  private final NavigableMap<ByteString, Long> putBytesByKey =
      new TreeMap<>(KeyComparator::compare);

  /** Ranges that may show all that was put. */
  private int rangeReads;

  private @Nullable EtcdError error;

  private TxnValidator(KvView before, LongPredicate leaseExists) {
    this.before = before;
    this.leaseExists = leaseExists;
  }

  /**
   * The error of the first step that cannot be carried out, or null if all can, and then they have
   * their room.
   *
   * @param before the state before the transaction; answers above {@link
   *     ApplyBudget#MAX_RESPONSE_BYTES} may throw
   * @param leaseExists tells whether a lease may be attached
   */
  public static @Nullable EtcdError validate(
      TxnPlan plan, KvView before, LongPredicate leaseExists, ApplyBudget budget) {
    TxnValidator validator = new TxnValidator(before, leaseExists);
    validator.nested(plan);
    return validator.error != null
        ? validator.error
        : budget.tryReserve(validator.responseBytes + validator.rangeReads * validator.putBytes);
  }

  @Override
  public Boolean range(RangeRequest request) {
    RevisionException revisionError = RangeEvaluator.checkRevisionInTxn(request, before);
    error = revisionError == null ? null : RangeEvaluator.toEtcdError(revisionError);
    RangeQuery query = RangeEvaluator.toQuery(request);
    return error == null && checkScanLimit(query) && checkResponseSize(query);
  }

  @Override
  public Boolean put(PutRequest request) {
    if (request.getLease() != 0 && !leaseExists.test(request.getLease())) {
      error = EtcdError.LEASE_NOT_FOUND;
    } else if ((request.getIgnoreValue() || request.getIgnoreLease())
        && !keyExists(request.getKey())) {
      error = EtcdError.KEY_NOT_FOUND;
    }
    KeyRange key = KeyRange.single(request.getKey());
    if (error == null && request.getIgnoreValue()) {
      // Checked before the addition, so that one value of any size can be kept.
      error =
          keptValueBytes > ApplyBudget.MAX_KEPT_VALUE_BYTES ? EtcdError.REQUEST_TOO_LARGE : null;
      keptValueBytes += before.valueBytes(key, Long.MAX_VALUE);
    }
    checkReplacedBytes(key, putBytesByKey.size() + 1);
    boolean fits =
        error == null && (!request.getPrevKv() || checkResponseSize(RangeQuery.of(key, 0)));
    long bytes = KV_OVERHEAD_BYTES + request.getKey().size() + request.getValue().size();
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
    deletes++;
    return (!request.getPrevKv() || checkResponseSize(RangeQuery.of(range, 0)));
  }

  private boolean checkScanLimit(RangeQuery query) {
    if (query.requiresFullScan()) {
      scannedKeys += before.range(RangeQuery.count(query.range())).count();
    }
    if (!query.range().isSingle()) {
      scannedKeys += deletes * GAP_SCAN_COST;
    }
    error = scannedKeys > MAX_SCANNED_KEYS ? EtcdError.REQUEST_TOO_LARGE : null;
    return error == null;
  }

  /** Sees to the values that are replaced, if there are enough keys for them to matter. */
  private void checkReplacedBytes(KeyRange range, long keys) {
    if (error != null || keys <= ApplyBudget.SIZE_CHECK_KEY_THRESHOLD) {
      return;
    }
    replacedBytes += before.valueBytes(range, ApplyBudget.MAX_REPLACED_BYTES - replacedBytes);
    if (replacedBytes > ApplyBudget.MAX_REPLACED_BYTES) {
      error = EtcdError.REQUEST_TOO_LARGE;
    }
  }

  /** Whether there is room for one more answer, even if it shows all that the steps put. */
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
        responseBytes + rangeReads * putBytes > ApplyBudget.MAX_RESPONSE_BYTES
            ? EtcdError.REQUEST_TOO_LARGE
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
   * Whether a put that keeps something of the key will find it. The duplicate-key rule misses
   * deletes with an open end, so that one of them may have deleted the key by then.
   */
  private boolean keyExists(ByteString key) {
    return !isDeleted(key) && before.get(key) != null;
  }

  private boolean isDeleted(ByteString key) {
    return widestOpenEndedDelete != null && widestOpenEndedDelete.contains(key);
  }
}
