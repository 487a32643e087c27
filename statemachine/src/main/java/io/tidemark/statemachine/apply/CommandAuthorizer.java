package io.tidemark.statemachine.apply;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import java.util.Optional;

/**
 * Checks the permission that each command requires, like etcd's {@code authApplierV3}. Each method
 * returns the error, or empty if the command is permitted.
 *
 * <p>Internal commands, such as lease expiry and auto-compaction, require no permission.
 *
 * <p>See also etcd's {@code needAdminPermission}.
 */
public record CommandAuthorizer(PermissionChecker checker)
    implements Command.Visitor<Optional<EtcdError>> {
  @Override
  public Optional<EtcdError> put(Command.Put put) {
    return Optional.ofNullable(checker.checkPut(put.request()));
  }

  @Override
  public Optional<EtcdError> deleteRange(Command.DeleteRange deleteRange) {
    return Optional.ofNullable(checker.checkDeleteRange(deleteRange.request()));
  }

  @Override
  public Optional<EtcdError> txn(Command.Txn txn) {
    return Optional.ofNullable(checker.checkTxn(txn.request()));
  }

  @Override
  public Optional<EtcdError> compact(Command.Compact compact) {
    return Optional.ofNullable(checker.checkAdmin());
  }

  @Override
  public Optional<EtcdError> autoCompact(Command.AutoCompact compact) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> changeMembers(Command.ChangeMembers change) {
    return Optional.ofNullable(checker.checkAdmin());
  }

  @Override
  public Optional<EtcdError> publishMember(Command.PublishMember publish) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> leaseGrant(Command.LeaseGrant grant) {
    return Optional.ofNullable(checker.checkAuthenticated());
  }

  @Override
  public Optional<EtcdError> leaseRevoke(Command.LeaseRevoke revoke) {
    return Optional.ofNullable(checker.checkLeaseWrite(revoke.request().getID()));
  }

  @Override
  public Optional<EtcdError> checkpointLeases(Command.CheckpointLeases checkpoint) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> expireLease(Command.ExpireLease expire) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> auth(Command.Auth auth) {
    return auth.change() instanceof AuthChange.IssueToken
        ? Optional.empty()
        : Optional.ofNullable(checker.checkAdmin());
  }

  /** Listing alarms requires no permission. */
  @Override
  public Optional<EtcdError> alarm(Command.Alarm alarm) {
    return alarm.request().getAction() == AlarmRequest.AlarmAction.GET
        ? Optional.empty()
        : Optional.ofNullable(checker.checkAdmin());
  }

  @Override
  public Optional<EtcdError> raiseAlarm(Command.RaiseAlarm alarm) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> raiseFeatureLevel(Command.RaiseFeatureLevel raise) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> downgrade(Command.Downgrade downgrade) {
    return Optional.ofNullable(checker.checkAdmin());
  }

  /**
   * Permits the wrapper. The wrapped command is checked separately, with its user's permissions.
   */
  @Override
  public Optional<EtcdError> authenticated(Command.Authenticated authenticated) {
    return Optional.empty();
  }
}
