package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.bytes;

import io.tidemark.api.logpb.CountQuotasRequest;
import io.tidemark.api.logpb.DeleteQuotaCommand;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.quota.QuotaCounter;

/** Factory methods for the commands of quotas in tests. */
final class QuotaCommands {
  private QuotaCommands() {}

  static Command setQuota(String prefix, long maxBytes, long maxKeys) {
    return Command.of(m ->
        m.setSetQuota(
            SetQuotaCommand.newBuilder()
                .setPrefix(bytes(prefix))
                .setMaxBytes(maxBytes)
                .setMaxKeys(maxKeys)));
  }

  static Command deleteQuota(String prefix) {
    return Command.of(
        m -> m.setDeleteQuota(DeleteQuotaCommand.newBuilder().setPrefix(bytes(prefix))));
  }

  /** Returns what a leader with this store would propose. */
  static Command count(MvccStore store) {
    try (ReadView view = store.view()) {
      CountQuotasRequest request = QuotaCounter.count(view, () -> false);
      return Command.of(m -> m.setCountQuotas(request));
    }
  }
}
