package io.tidemark.statemachine.apply;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.command.Command;
import java.util.List;
import java.util.Optional;

/**
 * Rejects the commands that an active alarm forbids, regardless of the user, like etcd's {@code
 * applierV3Capped} and {@code applierV3Corrupt}. Each method returns the error, or empty if the
 * command is allowed.
 */
record AlarmGuard(ActiveAlarms activeAlarms) implements Command.Visitor<Optional<EtcdError>> {
  @Override
  public Optional<EtcdError> put(Command.Put put) {
    return checkGrowth();
  }

  @Override
  public Optional<EtcdError> deleteRange(Command.DeleteRange deleteRange) {
    return checkMutation();
  }

  @Override
  public Optional<EtcdError> txn(Command.Txn txn) {
    return containsPut(txn.request()) ? checkGrowth() : checkMutation();
  }

  @Override
  public Optional<EtcdError> compact(Command.Compact compact) {
    return checkMutation();
  }

  @Override
  public Optional<EtcdError> autoCompact(Command.AutoCompact compact) {
    return checkMutation();
  }

  @Override
  public Optional<EtcdError> changeMembers(Command.ChangeMembers change) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> publishMember(Command.PublishMember publish) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> alarm(Command.Alarm alarm) {
    return Optional.empty();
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
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> leaseGrant(Command.LeaseGrant grant) {
    return checkGrowth();
  }

  @Override
  public Optional<EtcdError> leaseRevoke(Command.LeaseRevoke revoke) {
    return checkMutation();
  }

  @Override
  public Optional<EtcdError> checkpointLeases(Command.CheckpointLeases checkpoint) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> expireLease(Command.ExpireLease expire) {
    return checkMutation();
  }

  @Override
  public Optional<EtcdError> auth(Command.Auth auth) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> authenticated(Command.Authenticated authenticated) {
    return authenticated.command().accept(this);
  }

  /** Checks a command that modifies keys, which a CORRUPT alarm forbids. */
  private Optional<EtcdError> checkMutation() {
    return activeAlarms.isActive(AlarmType.CORRUPT)
        ? Optional.of(EtcdError.CORRUPT)
        : Optional.empty();
  }

  /** Checks a command that grows the store, which a CORRUPT or NOSPACE (quota) alarm forbids. */
  private Optional<EtcdError> checkGrowth() {
    Optional<EtcdError> corrupt = checkMutation();
    return corrupt.isEmpty() && activeAlarms.isActive(AlarmType.NOSPACE)
        ? Optional.of(EtcdError.NO_SPACE)
        : corrupt;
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
