package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.statemachine.feature.ApplyLimits;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that every step of a {@link TxnPlan} can be executed, like etcd's {@code checkTxn}. This
 * runs before the first step because a transaction must not fail once it has written.
 *
 * <p>Each visitor method returns true if validation should continue.
 */
public final class TxnValidator implements TxnPlan.Step.Visitor<Boolean> {
  private final ApplyLimits limits;
  private final KvView before;
  private final LongPredicate leaseExists;

  /** The widest open-ended delete so far. */
  private @Nullable KeyRange widestOpenEndedDelete;

  private long keptValueBytes;
  private @Nullable EtcdError error;

  private TxnValidator(ApplyLimits limits, KvView before, LongPredicate leaseExists) {
    this.limits = limits;
    this.before = before;
    this.leaseExists = leaseExists;
  }

  /**
   * Validates a plan.
   *
   * @param before the state before the transaction
   * @param leaseExists tests whether a lease ID exists
   * @return the first error, or null if all steps can be executed
   */
  public static @Nullable EtcdError validate(
      TxnPlan plan, KvView before, LongPredicate leaseExists, ApplyLimits limits) {
    TxnValidator validator = new TxnValidator(limits, before, leaseExists);
    return validator.nested(plan) ? null : validator.error;
  }

  @Override
  public Boolean range(RangeRequest request) {
    RevisionException revisionError = RangeEvaluator.checkRevisionInTxn(request, before);
    error = revisionError == null ? null : RangeEvaluator.toEtcdError(revisionError);
    return error == null;
  }

  @Override
  public Boolean put(PutRequest request) {
    if (request.getLease() != 0 && !leaseExists.test(request.getLease())) {
      error = EtcdError.LEASE_NOT_FOUND;
    } else if ((request.getIgnoreValue() || request.getIgnoreLease())
        && !keyExists(request.getKey())) {
      error = EtcdError.KEY_NOT_FOUND;
    } else if (request.getIgnoreValue()) {
      // Check before adding, so that a single value of any size is allowed.
      error = keptValueBytes > limits.maxKeptValueBytes() ? EtcdError.TXN_KEEPS_TOO_MUCH : null;
      keptValueBytes += before.valueBytes(request.getKey());
    }
    return error == null;
  }

  @Override
  public Boolean deleteRange(DeleteRangeRequest request) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    if (range.isUnbounded() && !isDeleted(range.key())) {
      widestOpenEndedDelete = range;
    }
    return true;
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
    return !isDeleted(key) && before.get(key, false) != null;
  }

  private boolean isDeleted(ByteString key) {
    return widestOpenEndedDelete != null && widestOpenEndedDelete.contains(key);
  }
}
