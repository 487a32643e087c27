package io.tidemark.statemachine.apply;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the commands that an active alarm forbids, regardless of the user, like etcd's {@code
 * applierV3Capped} and {@code applierV3Corrupt}. Stateless.
 */
final class AlarmGuard {
  private AlarmGuard() {}

  /** Returns the error, or null if the command is allowed. */
  static @Nullable EtcdError check(InternalRaftRequest command, ActiveAlarms alarms) {
    if (alarms.all().isEmpty()) {
      return null;
    }
    EtcdError ifMutating = alarms.isActive(AlarmType.CORRUPT) ? EtcdError.CORRUPT : null;
    EtcdError ifGrowing =
        ifMutating == null && alarms.isActive(AlarmType.NOSPACE) ? EtcdError.NO_SPACE : ifMutating;
    return switch (command.getKindCase()) {
      case PUT, LEASE_GRANT -> ifGrowing;
      case TXN -> containsPut(command.getTxn()) ? ifGrowing : ifMutating;
      case DELETE_RANGE, COMPACT, AUTO_COMPACT, LEASE_REVOKE, EXPIRE_LEASE -> ifMutating;
      // The alarm is the fence of a standby's source, which may be a standby too.
      case STANDBY -> command.getStandby().hasSource() ? null : ifMutating;
      default -> null;
    };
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
