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
 */
public final class TxnValidator {
  private final ApplyLimits limits;
  private final KvView before;
  private final LongPredicate leaseExists;

  /** The widest open-ended delete so far. */
  private @Nullable KeyRange widestOpenEndedDelete;

  private long keptValueBytes;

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
    return new TxnValidator(limits, before, leaseExists).validate(plan);
  }

  private @Nullable EtcdError validate(TxnPlan plan) {
    for (TxnPlan.Step step : plan.steps()) {
      EtcdError error =
          switch (step) {
            case TxnPlan.Step.Range(RangeRequest request) -> validate(request);
            case TxnPlan.Step.Put(PutRequest request) -> validate(request);
            case TxnPlan.Step.DeleteRange(DeleteRangeRequest request) -> {
              onDelete(new KeyRange(request.getKey(), request.getRangeEnd()));
              yield null;
            }
            case TxnPlan.Step.Nested(TxnPlan nested) -> validate(nested);
          };
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  private @Nullable EtcdError validate(RangeRequest request) {
    RevisionException error = RangeEvaluator.checkRevisionInTxn(request, before);
    return error == null ? null : RangeEvaluator.toEtcdError(error);
  }

  private @Nullable EtcdError validate(PutRequest request) {
    if (request.getLease() != 0 && !leaseExists.test(request.getLease())) {
      return EtcdError.LEASE_NOT_FOUND;
    }
    if ((request.getIgnoreValue() || request.getIgnoreLease()) && !keyExists(request.getKey())) {
      return EtcdError.KEY_NOT_FOUND;
    }
    if (request.getIgnoreValue()) {
      // Check before adding, so that a single value of any size is allowed.
      if (keptValueBytes > limits.maxKeptValueBytes()) {
        return EtcdError.TXN_KEEPS_TOO_MUCH;
      }
      keptValueBytes += before.valueBytes(request.getKey());
    }
    return null;
  }

  private void onDelete(KeyRange range) {
    if (range.isUnbounded() && !isDeleted(range.key())) {
      widestOpenEndedDelete = range;
    }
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
