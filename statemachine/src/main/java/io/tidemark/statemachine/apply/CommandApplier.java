package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.cluster.AlarmApplier;
import io.tidemark.statemachine.cluster.MemberApplier;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.ClusterVersionApplier;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.kv.TxnValidator;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.quota.QuotaTxn;
import io.tidemark.statemachine.request.RequestValidator;
import io.tidemark.statemachine.standby.StandbyApplier;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands of one log entry, each atomically. The counterpart of etcd's {@code
 * applierV3}.
 *
 * <p>A command is fully validated before its first write, because writes within an entry cannot be
 * rolled back. Confined to the apply thread.
 *
 * <p>See also etcd's {@code uberApplier}.
 */
public final class CommandApplier {
  private final WriteTxn txn;
  private final KvView kvView;
  private final FeatureLevel level;
  private final ApplyLimits limits;
  private final ApplyBudget budget;
  private final LeaseTxn leases;
  private final LeaseApplier leaseApplier;
  private final QuotaTxn quotas;
  private final QuotaGuard quotaGuard;
  private final AuthApplier auth;
  private final AlarmApplier alarms;
  private final ClusterVersionApplier clusterVersion;
  private final MemberApplier members;
  private final StandbyApplier standby;
  private final KvApplier kvApplier;
  private final KvCounters counters;
  private long compactRevision;

  /** Creates the applier of one entry. */
  public CommandApplier(
      long term,
      WriteTxn txn,
      LeaseTxn leases,
      QuotaTxn quotas,
      AuthApplier auth,
      AlarmApplier alarms,
      ClusterVersionApplier clusterVersion,
      StandbyApplier standby,
      KvCounters counters) {
    this.level = clusterVersion.version().level();
    this.limits = level.limits();
    this.clusterVersion = clusterVersion;
    this.budget = new ApplyBudget(limits);
    this.counters = counters;
    this.txn = txn;
    this.kvView = new WriteTxnKvView(txn);
    this.leases = leases;
    this.leaseApplier = new LeaseApplier(term, limits, leases, kvView, counters, budget);
    this.quotas = quotas;
    this.quotaGuard = new QuotaGuard(txn, quotas);
    this.auth = auth;
    this.alarms = alarms;
    this.standby = standby;
    this.members = new MemberApplier(txn);
    this.kvApplier = new KvApplier(txn, kvView, leases, budget);
  }

  /** Applies one command and completes its revision, if it changed any keys. */
  public CommandResult apply(Command command) {
    if (txn.isFull() || !budget.tryStartCommand(ApplyWork.of(command).scans(), txn.changes())) {
      return rejected(EtcdError.TOO_MANY_REQUESTS); // must be retried in a later entry
    }
    CommandResult result;
    try {
      EtcdError error = checkAccess(command);
      result = error == null ? execute(command) : rejected(error);
    } catch (ApplyBudget.ScanLimitException e) {
      result = rejected(e.error());
    }
    txn.finishCommand();
    return result;
  }

  /** An alarm's error takes precedence over a permission error, unless the client is anonymous. */
  private @Nullable EtcdError checkAccess(Command command) {
    if (standby.state().rejects(command.kind())) {
      return EtcdError.STANDBY;
    }
    EtcdError alarmError = AlarmGuard.check(command.toMessage(), alarms.alarms(), level);
    if (alarmError != null && command.toMessage().hasUser()) {
      return alarmError;
    }
    EtcdError permissionError = authorize(command);
    return permissionError != null ? permissionError : alarmError;
  }

  private @Nullable EtcdError authorize(Command command) {
    // The leader authorizes a membership change, whose entry has changed the quorum by now.
    if (!auth.state().isEnabled() || MemberChanges.isChange(command)) {
      return null;
    }
    // A lease of any size can be revoked.
    boolean limited = command.kind() != KindCase.LEASE_REVOKE;
    LeaseKeyLookup keys = (lease, predicate) -> allLeaseKeysMatch(lease, predicate, limited);
    return CommandAuthorizer.check(
        command, new PermissionChecker(auth.state(), command.user(), keys));
  }

  private CommandResult execute(Command command) {
    InternalRaftRequest m = command.toMessage();
    return switch (command.kind()) {
      case PUT -> put(m.getPut());
      case DELETE_RANGE -> deleteRange(m.getDeleteRange());
      case TXN -> txn(m.getTxn());
      case COMPACT -> compact(m.getCompact().getRevision());
      case AUTO_COMPACT -> compact(m.getAutoCompact().getRevision());

      case LEASE_GRANT -> leaseApplier.grant(m.getLeaseGrant());
      case LEASE_REVOKE -> revoke(m.getLeaseRevoke().getID());
      case CHECKPOINT_LEASES -> leaseApplier.checkpoint(m.getCheckpointLeases());
      case EXPIRE_LEASE -> leaseApplier.expire(m.getExpireLease());

      case ALARM -> alarm(m.getAlarm());
      case RAISE_ALARM -> raiseAlarm(m.getRaiseAlarm());
      case DOWNGRADE -> result(clusterVersion.downgrade(m.getDowngrade()), this::header);
      case RAISE_FEATURE_LEVEL ->
          result(clusterVersion.raise(m.getRaiseFeatureLevel()), ByteString::empty);

      case PUBLISH_MEMBER -> result(members.publish(m.getPublishMember()), ByteString::empty);
      case MEMBER_ADD, MEMBER_REMOVE, MEMBER_UPDATE, MEMBER_PROMOTE ->
          result(members.apply(command), () -> MemberChanges.response(command, members.members()));

      case AUTH_ENABLE -> result(auth.enable(), this::header);
      case AUTH_DISABLE -> result(auth.disable(), this::header);
      case USER_ADD -> result(auth.userAdd(m.getUserAdd()), this::header);
      case USER_CHANGE_PASSWORD ->
          result(auth.userChangePassword(m.getUserChangePassword()), this::header);
      case USER_DELETE -> result(auth.userDelete(m.getUserDelete()), this::header);
      case USER_GRANT_ROLE -> result(auth.userGrantRole(m.getUserGrantRole()), this::header);
      case USER_REVOKE_ROLE -> result(auth.userRevokeRole(m.getUserRevokeRole()), this::header);
      case ROLE_ADD -> result(auth.roleAdd(m.getRoleAdd()), this::header);
      case ROLE_DELETE -> result(auth.roleDelete(m.getRoleDelete()), this::header);
      case ROLE_GRANT_PERMISSION ->
          result(auth.roleGrantPermission(m.getRoleGrantPermission()), this::header);
      case ROLE_REVOKE_PERMISSION ->
          result(auth.roleRevokePermission(m.getRoleRevokePermission()), this::header);
      case ISSUE_TOKEN -> result(auth.issueToken(m.getIssueToken()), this::tokenResponse);

      case SET_QUOTA -> setQuota(m.getSetQuota());
      case DELETE_QUOTA -> result(quotas.delete(m.getDeleteQuota().getPrefix()), this::header);
      case COUNT_QUOTAS -> {
        quotas.correct(m.getCountQuotas());
        yield success(ByteString.EMPTY);
      }
      case STANDBY -> standby(m.getStandby());
      case KIND_NOT_SET -> throw new IllegalArgumentException("a command has no kind");
    };
  }

  private boolean allLeaseKeysMatch(long lease, Predicate<ByteString> predicate, boolean limited) {
    if (limited) {
      // A command that must wait should not pay for a pass over the changed attachments.
      budget.countRead(0, EtcdError.LEASE_CHECK_TOO_LARGE);
    }
    budget.count(txn.changedAttachments(lease), 0);
    return leases.allKeysMatch(
        lease,
        key -> {
          if (limited) {
            budget.countRead(key.size(), EtcdError.LEASE_CHECK_TOO_LARGE);
          } else {
            budget.count(1, key.size());
          }
          return predicate.test(key);
        });
  }

  private void countCompared(KeyValue kv) {
    budget.countRead(
        (long) kv.getKey().size() + kv.getValue().size(), EtcdError.TXN_SCANS_TOO_MUCH);
  }

  /** Returns the compact revision set by a command of this entry, or 0 if none did. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Returns the applier that holds this entry's membership changes. */
  public MemberApplier members() {
    return members;
  }

  private CommandResult put(PutRequest request) {
    EtcdError error = validatePut(request);
    if (error != null) {
      return rejected(error);
    }
    CommandResult overQuota = quotaGuard.check(request);
    if (overQuota != null) {
      return overQuota;
    }
    counters.countPut(request);
    return kvApplier.finish(kvApplier.applyPut(request));
  }

  private CommandResult deleteRange(DeleteRangeRequest request) {
    EtcdError error = RequestValidator.validateDeleteRange(request);
    if (error != null) {
      return rejected(error);
    }
    counters.countDeleteRange(request);
    return kvApplier.finish(kvApplier.applyDeleteRange(request));
  }

  private CommandResult txn(TxnRequest request) {
    if (!budget.tryReserveOperations(RequestValidator.countOperations(request))) {
      return rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    EtcdError validationError = RequestValidator.validateTxn(request);
    if (validationError != null) {
      return rejected(validationError);
    }
    TxnPlan plan = TxnPlan.of(request, kvView, this::countCompared);
    EtcdError error = TxnValidator.validate(plan, kvView, leases::exists, limits);
    if (error != null) {
      return rejected(error);
    }
    CommandResult overQuota = quotaGuard.check(plan);
    if (overQuota != null) {
      return overQuota;
    }
    counters.countTxn(request, plan, /* readOnly= */ false);
    List<ByteString> operations = kvApplier.execute(plan);
    return kvApplier.finish(ResponseEncoder.txn(kvView.revision(), plan.succeeded(), operations));
  }

  private CommandResult compact(long revision) {
    if (revision <= txn.compactRevision()) {
      return rejected(EtcdError.COMPACTED);
    }
    if (revision > txn.revision()) {
      return rejected(EtcdError.FUTURE_REV);
    }
    txn.compact(revision);
    compactRevision = revision;
    return success(header());
  }

  private CommandResult standby(StandbyCommand command) {
    long compactedBefore = txn.compactRevision();
    Optional<EtcdError> error = standby.apply(command);
    compactRevision =
        txn.compactRevision() > compactedBefore ? txn.compactRevision() : compactRevision;
    return result(error, ByteString::empty);
  }

  private CommandResult setQuota(SetQuotaCommand request) {
    return quotas
        .checkNesting(request.getPrefix())
        .<CommandResult>map(CommandResult.RejectedByQuota::new)
        .orElseGet(() -> result(quotas.set(request), this::header));
  }

  private CommandResult revoke(long lease) {
    budget.count(txn.changedAttachments(lease), 0);
    return leaseApplier.revoke(lease);
  }

  private CommandResult alarm(AlarmRequest request) {
    AlarmResponse response = AlarmResponse.newBuilder().addAllAlarms(alarms.apply(request)).build();
    return success(header().concat(response.toByteString()));
  }

  private CommandResult raiseAlarm(AlarmMember alarm) {
    // Unknown fields would make the alarm differ from the one that is loaded after a restart.
    alarms.raise(alarm.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build());
    return success(ByteString.EMPTY);
  }

  private ByteString tokenResponse() {
    return header()
        .concat(
            AuthenticateResponse.newBuilder().setToken(auth.lastToken()).build().toByteString());
  }

  private @Nullable EtcdError validatePut(PutRequest request) {
    EtcdError error = RequestValidator.validatePut(request);
    if (error != null) {
      return error;
    }
    if (request.getLease() != 0 && !leases.exists(request.getLease())) {
      return EtcdError.LEASE_NOT_FOUND;
    }
    boolean needsExistingKey = request.getIgnoreValue() || request.getIgnoreLease();
    return needsExistingKey && txn.get(request.getKey(), false) == null
        ? EtcdError.KEY_NOT_FOUND
        : null;
  }

  private CommandResult result(Optional<EtcdError> error, Supplier<ByteString> response) {
    return error.map(CommandApplier::rejected).orElseGet(() -> success(response.get()));
  }

  private ByteString header() {
    return ResponseEncoder.headerOnly(kvView.revision());
  }

  private CommandResult success(ByteString response) {
    return new CommandResult.Success(response, kvView.revision());
  }

  private static CommandResult rejected(EtcdError error) {
    return new CommandResult.Rejected(error);
  }
}
