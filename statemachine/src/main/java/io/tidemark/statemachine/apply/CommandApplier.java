package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.cluster.AlarmApplier;
import io.tidemark.statemachine.cluster.MemberApplier;
import io.tidemark.statemachine.cluster.MemberResponseEncoder;
import io.tidemark.statemachine.command.ApplyWork;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.ClusterVersionApplier;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.kv.TxnValidator;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.request.RequestValidator;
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
public final class CommandApplier implements Command.Visitor<CommandResult> {
  private final WriteTxn txn;
  private final KvView kvView;
  private final ApplyLimits limits;
  private final ApplyBudget budget;
  private final LeaseTxn leases;
  private final LeaseApplier leaseApplier;
  private final AuthApplier auth;
  private final AlarmApplier alarms;
  private final ClusterVersionApplier clusterVersion;
  private final MemberApplier members;
  private final KvApplier kvApplier;
  private final KvCounters counters;
  private long compactRevision;

  /** Creates the applier of one entry. */
  public CommandApplier(
      long term,
      WriteTxn txn,
      LeaseTxn leases,
      AuthApplier auth,
      AlarmApplier alarms,
      ClusterVersionApplier clusterVersion,
      KvCounters counters) {
    this.limits = clusterVersion.version().level().limits();
    this.clusterVersion = clusterVersion;
    this.budget = new ApplyBudget(limits);
    this.counters = counters;
    this.txn = txn;
    this.kvView = new WriteTxnKvView(txn);
    this.leases = leases;
    this.leaseApplier = new LeaseApplier(term, limits, leases, kvView, counters, budget);
    this.auth = auth;
    this.alarms = alarms;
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
      result = applyAs(AuthInfo.ANONYMOUS, command);
    } catch (ApplyBudget.ScanLimitException e) {
      result = rejected(e.error());
    }
    txn.finishCommand();
    return result;
  }

  /**
   * Applies a command as the given user. A permission error takes precedence over other errors,
   * except that the alarms of an {@link Command.Authenticated} command are checked first.
   */
  private CommandResult applyAs(AuthInfo authInfo, Command command) {
    // The leader authorizes a membership change, whose entry has changed the quorum by now.
    if (auth.state().isEnabled() && !(command instanceof Command.ChangeMembers)) {
      Optional<EtcdError> authError = authorize(authInfo, command);
      if (authError.isPresent()) {
        return rejected(authError.get());
      }
    }
    if (!alarms.alarms().all().isEmpty()) {
      Optional<EtcdError> alarmError = command.accept(new AlarmGuard(alarms.alarms()));
      if (alarmError.isPresent()) {
        return rejected(alarmError.get());
      }
    }
    return command.accept(this);
  }

  private Optional<EtcdError> authorize(AuthInfo authInfo, Command command) {
    // A lease of any size can be revoked.
    boolean limited = !(command instanceof Command.LeaseRevoke);
    LeaseKeyLookup keys = (lease, predicate) -> allLeaseKeysMatch(lease, predicate, limited);
    return command.accept(
        new CommandAuthorizer(new PermissionChecker(auth.state(), authInfo, keys)));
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

  @Override
  public CommandResult put(Command.Put command) {
    PutRequest request = command.request();
    EtcdError error = validatePut(request);
    if (error != null) {
      return rejected(error);
    }
    counters.countPut(request);
    return kvApplier.finish(kvApplier.applyPut(request));
  }

  @Override
  public CommandResult deleteRange(Command.DeleteRange command) {
    EtcdError error = RequestValidator.validateDeleteRange(command.request());
    if (error != null) {
      return rejected(error);
    }
    counters.countDeleteRange(command.request());
    return kvApplier.finish(kvApplier.applyDeleteRange(command.request()));
  }

  @Override
  public CommandResult txn(Command.Txn command) {
    if (!budget.tryReserveOperations(RequestValidator.countOperations(command.request()))) {
      return rejected(EtcdError.TOO_MANY_REQUESTS);
    }
    EtcdError validationError = RequestValidator.validateTxn(command.request());
    if (validationError != null) {
      return rejected(validationError);
    }
    TxnPlan plan = TxnPlan.of(command.request(), kvView, this::countCompared);
    EtcdError error = TxnValidator.validate(plan, kvView, leases::exists, limits);
    if (error != null) {
      return rejected(error);
    }
    counters.countTxn(command.request(), plan, /* readOnly= */ false);
    List<ByteString> operations = kvApplier.execute(plan);
    return kvApplier.finish(ResponseEncoder.txn(kvView.revision(), plan.succeeded(), operations));
  }

  @Override
  public CommandResult compact(Command.Compact command) {
    return compact(command.request().getRevision());
  }

  @Override
  public CommandResult autoCompact(Command.AutoCompact command) {
    return compact(command.request().getRevision());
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

  @Override
  public CommandResult publishMember(Command.PublishMember command) {
    return result(members.publish(command.member()), () -> ByteString.EMPTY);
  }

  @Override
  public CommandResult changeMembers(Command.ChangeMembers command) {
    return result(
        members.apply(command.change()),
        () -> command.change().accept(new MemberResponseEncoder(members.members())));
  }

  @Override
  public CommandResult auth(Command.Auth command) {
    return result(command.change().accept(auth), () -> authResponse(command.change()));
  }

  private ByteString authResponse(AuthChange change) {
    String token = change instanceof AuthChange.IssueToken ? auth.lastToken() : "";
    return header()
        .concat(AuthenticateResponse.newBuilder().setToken(token).build().toByteString());
  }

  @Override
  public CommandResult authenticated(Command.Authenticated command) {
    return applyAs(command.authInfo(), command.command());
  }

  @Override
  public CommandResult alarm(Command.Alarm command) {
    AlarmResponse response =
        AlarmResponse.newBuilder().addAllAlarms(alarms.apply(command.request())).build();
    return success(header().concat(response.toByteString()));
  }

  @Override
  public CommandResult raiseAlarm(Command.RaiseAlarm command) {
    // Unknown fields would make the alarm differ from the one that is loaded after a restart.
    alarms.raise(
        command.alarm().toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build());
    return success(ByteString.EMPTY);
  }

  @Override
  public CommandResult raiseFeatureLevel(Command.RaiseFeatureLevel raise) {
    return result(clusterVersion.raise(raise), () -> ByteString.EMPTY);
  }

  @Override
  public CommandResult downgrade(Command.Downgrade command) {
    return result(clusterVersion.downgrade(command), this::header);
  }

  @Override
  public CommandResult leaseGrant(Command.LeaseGrant command) {
    return leaseApplier.grant(command.request());
  }

  @Override
  public CommandResult leaseRevoke(Command.LeaseRevoke command) {
    budget.count(txn.changedAttachments(command.request().getID()), 0);
    return leaseApplier.revoke(command.request().getID());
  }

  @Override
  public CommandResult checkpointLeases(Command.CheckpointLeases command) {
    return leaseApplier.checkpoint(command.checkpoints());
  }

  @Override
  public CommandResult expireLease(Command.ExpireLease command) {
    return leaseApplier.expire(command.expiry());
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
