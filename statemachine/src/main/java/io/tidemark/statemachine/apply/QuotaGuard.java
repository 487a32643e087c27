package io.tidemark.statemachine.apply;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.quota.QuotaCheck;
import io.tidemark.statemachine.quota.QuotaTxn;
import org.jspecify.annotations.Nullable;

/**
 * Passes the writes of a validated command to a {@link QuotaCheck}. Each method returns the
 * rejection, or null if the command may run. Confined to the apply thread.
 */
record QuotaGuard(WriteTxn txn, QuotaTxn quotas) {
  @Nullable CommandResult check(PutRequest request) {
    if (quotas.isEmpty()) {
      return null;
    }
    QuotaCheck check = new QuotaCheck(txn, quotas);
    check.add(request);
    return rejection(check);
  }

  @Nullable CommandResult check(TxnPlan plan) {
    if (quotas.isEmpty()) {
      return null;
    }
    QuotaCheck check = new QuotaCheck(txn, quotas);
    addSteps(plan, check);
    return check.repeatsKey()
        ? new CommandResult.Rejected(EtcdError.DUPLICATE_KEY)
        : rejection(check);
  }

  private static void addSteps(TxnPlan plan, QuotaCheck check) {
    for (TxnPlan.Step step : plan.steps()) {
      switch (step) {
        case TxnPlan.Step.Put(PutRequest request) -> check.add(request);
        case TxnPlan.Step.DeleteRange(DeleteRangeRequest request) ->
            check.add(new KeyRange(request.getKey(), request.getRangeEnd()));
        case TxnPlan.Step.Nested(TxnPlan nested) -> addSteps(nested, check);
        case TxnPlan.Step.Range _ -> {}
      }
    }
  }

  private static @Nullable CommandResult rejection(QuotaCheck check) {
    return check.rejection().map(CommandResult.RejectedByQuota::new).orElse(null);
  }
}
