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
  private static final long PAIR_BYTES = 200;

  /**
   * Of ranges that look at each pair before they answer, which may be few. Everybody else's writes
   * wait for that, some seconds at most.
   */
  static final long SEARCHED_KEYS_MAX = 4_000_000;

  private final KvView before;
  private final LongPredicate leaseExists;

  /** The widest open-ended delete so far. */
  private @Nullable KeyRange deletedFrom;

  private long searchedKeys;
  private long replacedBytes;
  private long deletedKeys;
  private long answerBytes;
  private long putBytes;
  private final NavigableMap<ByteString, Long> putBytesByKey =
      new TreeMap<>(KeyComparator::compare);

  /** Ranges that may show all that was put. */
  private int reads;

  private @Nullable EtcdError refusal;

  private TxnValidator(KvView before, LongPredicate leaseExists) {
    this.before = before;
    this.leaseExists = leaseExists;
  }

  /**
   * The error of the first step that cannot be carried out, or null if all can, and then they have
   * their room.
   *
   * @param before the state before the transaction; answers above {@link
   *     ApplyBudget#ANSWER_BYTES_MAX} may throw
   * @param leaseExists tells whether a lease may be attached
   */
  public static @Nullable EtcdError refusal(
      TxnPlan plan, KvView before, LongPredicate leaseExists, ApplyBudget room) {
    TxnValidator check = new TxnValidator(before, leaseExists);
    check.nested(plan);
    return check.refusal != null
        ? check.refusal
        : room.take(check.deletedKeys, check.answerBytes + check.reads * check.putBytes);
  }

  @Override
  public Boolean range(RangeRequest request) {
    RevisionException unreadable = RangeEvaluator.refusalInTxn(request, before);
    refusal = unreadable == null ? null : RangeEvaluator.error(unreadable);
    RangeQuery query = RangeEvaluator.query(request);
    return refusal == null && finds(query) && answers(query);
  }

  @Override
  public Boolean put(PutRequest request) {
    if (request.getLease() != 0 && !leaseExists.test(request.getLease())) {
      refusal = EtcdError.LEASE_NOT_FOUND;
    } else if ((request.getIgnoreValue() || request.getIgnoreLease())
        && !existsAt(request.getKey())) {
      refusal = EtcdError.KEY_NOT_FOUND;
    }
    KeyRange key = KeyRange.single(request.getKey());
    replaces(key, putBytesByKey.size() + 1);
    boolean fits = refusal == null && (!request.getPrevKv() || answers(RangeQuery.of(key, 0)));
    long bytes = PAIR_BYTES + request.getKey().size() + request.getValue().size();
    putBytes += bytes;
    putBytesByKey.put(request.getKey(), bytes);
    return fits;
  }

  @Override
  public Boolean deleteRange(DeleteRangeRequest request) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    if (range.isUnbounded() && !isDeleted(range.key())) {
      deletedFrom = range;
    }
    deletedKeys += range.isSingle() ? 1 : before.range(RangeQuery.count(range)).count();
    refusal = deletedKeys > ApplyBudget.DELETED_KEYS_MAX ? EtcdError.REQUEST_TOO_LARGE : null;
    replaces(range, deletedKeys);
    return refusal == null && (!request.getPrevKv() || answers(RangeQuery.of(range, 0)));
  }

  private boolean finds(RangeQuery query) {
    if (query.requiresFullScan()) {
      searchedKeys += before.range(RangeQuery.count(query.range())).count();
      refusal = searchedKeys > SEARCHED_KEYS_MAX ? EtcdError.REQUEST_TOO_LARGE : null;
    }
    return refusal == null;
  }

  /** Sees to the values that are replaced, if there are enough keys for them to matter. */
  private void replaces(KeyRange range, long keys) {
    if (refusal != null || keys <= ApplyBudget.FEW_KEYS) {
      return;
    }
    replacedBytes += before.valueBytes(range, ApplyBudget.REPLACED_BYTES_MAX - replacedBytes);
    if (replacedBytes > ApplyBudget.REPLACED_BYTES_MAX) {
      refusal = EtcdError.REQUEST_TOO_LARGE;
    }
  }

  /** Whether there is room for one more answer, even if it shows all that the steps put. */
  private boolean answers(RangeQuery query) {
    if (query.range().isSingle()) {
      answerBytes += putBytesByKey.getOrDefault(query.range().key(), 0L);
    } else {
      reads++;
    }
    try {
      answerBytes += before.range(query).kvs().size();
    } catch (ResponseTooLargeException e) {
      answerBytes = Long.MAX_VALUE / 2;
    }
    refusal =
        answerBytes + reads * putBytes > ApplyBudget.ANSWER_BYTES_MAX
            ? EtcdError.REQUEST_TOO_LARGE
            : null;
    return refusal == null;
  }

  @Override
  public Boolean nested(TxnPlan plan) {
    for (TxnPlan.Step step : plan.steps()) {
      if (!step.on(this)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a put that keeps something of the key will find it. The duplicate-key rule misses
   * deletes with an open end, so that one of them may have deleted the key by then.
   */
  private boolean existsAt(ByteString key) {
    return !isDeleted(key) && before.get(key) != null;
  }

  private boolean isDeleted(ByteString key) {
    return deletedFrom != null && deletedFrom.contains(key);
  }
}
