package io.tidemark.statemachine.apply;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.feature.CommandTraits;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the commands that an active alarm forbids, regardless of the user, like etcd's {@code
 * applierV3Capped} and {@code applierV3Corrupt}. Stateless.
 */
final class AlarmGuard {
  private AlarmGuard() {}

  /** Returns the error, or null if the command is allowed. */
  static @Nullable EtcdError check(
      InternalRaftRequest command, ActiveAlarms alarms, FeatureLevel level) {
    if (alarms.all().isEmpty()) {
      return null;
    }
    CommandTraits traits = CommandTraits.of(command.getKindCase());
    boolean isCorrupt = alarms.isActive(AlarmType.CORRUPT);
    boolean isStopped =
        switch (traits.subject()) {
          case KEYS -> isCorrupt;
          // A standby that is fenced by its own standby must keep its keys, but can always abort.
          case COPY ->
              isCorrupt
                  && !command.getStandby().hasSource()
                  && !command.getStandby().hasAbortPromotion();
          case USERS -> alarms.isFenced() && level.isAtLeast(FeatureLevel.LEVEL_3);
          case LEASE_TIMES, CLUSTER -> false;
        };
    if (isStopped) {
      return EtcdError.CORRUPT;
    }
    boolean grows =
        switch (traits.growth()) {
          case NEVER -> false;
          case IF_IT_PUTS -> containsPut(command.getTxn());
          case ALWAYS -> true;
        };
    return grows && alarms.isActive(AlarmType.NOSPACE) ? EtcdError.NO_SPACE : null;
  }

  private static boolean containsPut(TxnRequest request) {
    return containsPut(request.getSuccessList()) || containsPut(request.getFailureList());
  }

  private static boolean containsPut(List<RequestOp> operations) {
    return operations.stream()
        .anyMatch(operation ->
            switch (operation.getRequestCase()) {
              case REQUEST_PUT -> true;
              case REQUEST_TXN -> containsPut(operation.getRequestTxn());
              case REQUEST_RANGE, REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> false;
            });
  }
}
