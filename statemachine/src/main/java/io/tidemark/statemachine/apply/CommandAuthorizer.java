package io.tidemark.statemachine.apply;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import org.jspecify.annotations.Nullable;

/**
 * Checks the permission that each command requires, like etcd's {@code authApplierV3} and {@code
 * needAdminPermission}. Stateless.
 */
public final class CommandAuthorizer {
  private CommandAuthorizer() {}

  /** Returns the error, or null if the checker's user may propose the command. */
  public static @Nullable EtcdError check(Command command, PermissionChecker checker) {
    InternalRaftRequest m = command.toMessage();
    return switch (command.kind()) {
      case PUT -> checker.checkPut(m.getPut());
      case DELETE_RANGE -> checker.checkDeleteRange(m.getDeleteRange());
      case TXN -> checker.checkTxn(m.getTxn());
      case LEASE_GRANT -> checker.checkAuthenticated();
      case LEASE_REVOKE -> checker.checkLeaseWrite(m.getLeaseRevoke().getID());
      case ALARM ->
          m.getAlarm().getAction() == AlarmRequest.AlarmAction.GET ? null : checker.checkAdmin();
      // Only members propose these.
      case AUTO_COMPACT,
          CHECKPOINT_LEASES,
          COUNT_QUOTAS,
          EXPIRE_LEASE,
          RAISE_ALARM,
          RAISE_FEATURE_LEVEL,
          PUBLISH_MEMBER,
          STANDBY,
          ISSUE_TOKEN ->
          null;
      default -> checker.checkAdmin();
    };
  }
}
