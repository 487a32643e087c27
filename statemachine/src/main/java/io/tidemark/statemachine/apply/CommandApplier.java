package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.AuthInfo;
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

  /**
   * The size-limited view used for validation. {@link #kvView} has no limit, because a command must
   * not fail after it has written.
   */
  private final KvView boundedView;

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

  /**
   * Creates the applier of one entry.
   *
   * @param responds whether this member sends the responses. If not, those that hold several keys
   *     are incomplete.
   */
  public CommandApplier(
      long term,
      WriteTxn txn,
      LeaseTxn leases,
      AuthApplier auth,
      AlarmApplier alarms,
      ClusterVersionApplier clusterVersion,
      KvCounters counters,
      boolean responds) {
    ApplyLimits limits = clusterVersion.version().level().limits();
    this.clusterVersion = clusterVersion;
    this.budget = new ApplyBudget(limits);
    txn.countWork(budget::addWork);
    this.counters = counters;
    this.txn = txn;
    // Not every member reads the responses, so those reads must not count against the budget.
    this.kvView = new WriteTxnKvView(txn, Long.MAX_VALUE, new ApplyBudget(limits));
    this.boundedView = new WriteTxnKvView(txn, limits.maxResponseBytes(), budget);
    this.leases = leases;
    this.leaseApplier = new LeaseApplier(term, limits, leases, kvView, counters, budget);
    this.auth = auth;
    this.alarms = alarms;
    this.members = new MemberApplier(txn);
    this.kvApplier = new KvApplier(txn, kvView, leases, budget, !responds);
  }

  /** Applies one command and completes its revision, if it changed any keys. */
  public CommandResult apply(Command command) {
    budget.startCommand();
    if (txn.isFull() || (!budget.allowsScans() && ApplyWork.of(command).scans() > 0)) {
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
    CommandAuthorizer authorizer =
        new CommandAuthorizer(
            new PermissionChecker(auth.state(), authInfo, this::allLeaseKeysMatch));
    // A lease of any size can be revoked.
    return command instanceof Command.LeaseRevoke
        ? budget.counted(() -> command.accept(authorizer))
        : budget.limited(EtcdError.LEASE_CHECK_TOO_LARGE, () -> command.accept(authorizer));
  }

  /** Counts here and not in the store, because a member may have cached the lease's keys. */
  private boolean allLeaseKeysMatch(long lease, Predicate<ByteString> predicate) {
    budget.addWork(WorkUnits.ITERATOR + txn.changedAttachments(lease));
    return leases.allKeysMatch(
        lease,
        key -> {
          budget.addWork(1 + WorkUnits.ofBytes(key.size()));
          return predicate.test(key);
        });
  }

  private <T> T limited(Supplier<T> reads) {
    return budget.limited(EtcdError.TXN_SCANS_TOO_MUCH, reads);
  }

  private @Nullable EtcdError validate(TxnPlan plan) {
    return limited(
            () ->
                Optional.ofNullable(
                    TxnValidator.validate(plan, boundedView, leases::exists, budget)))
        .orElse(null);
  }

  /** Returns whether every member has computed the same responses, so that they may be stored. */
  public boolean hasReplicatedResponses() {
    return !kvApplier.hasRangeResponses();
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
    return success(kvApplier.applyPut(request));
  }

  @Override
  public CommandResult deleteRange(Command.DeleteRange command) {
    EtcdError error = RequestValidator.validateDeleteRange(command.request());
    if (error == null) {
      TxnPlan plan = new TxnPlan(true, List.of(new TxnPlan.Step.DeleteRange(command.request())));
      error = validate(plan);
    }
    if (error != null) {
      return rejected(error);
    }
    counters.countDeleteRange(command.request());
    return success(kvApplier.applyDeleteRange(command.request()));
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
    TxnPlan plan =
        limited(() -> TxnPlan.of(command.request(), boundedView, budget.newCompareCounter()));
    EtcdError error = validate(plan);
    if (error != null) {
      return rejected(error);
    }
    counters.countTxn(command.request(), plan, /* readOnly= */ false);
    List<ByteString> operations = kvApplier.execute(plan);
    return success(ResponseEncoder.txn(kvView.revision(), plan.succeeded(), operations));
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
    alarms.activate(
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
    budget.recordScan(txn.changedAttachments(command.request().getID()), 0);
    return leaseApplier.revoke(command.request().getID());
  }

  @Override
  public CommandResult renewLeases(Command.RenewLeases command) {
    return leaseApplier.renew(command.renewals());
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
    if (!needsExistingKey && !request.getPrevKv()) {
      return null;
    }
    KeyValue previous = limited(() -> Optional.ofNullable(txn.get(request.getKey()))).orElse(null);
    if (previous == null) {
      return needsExistingKey ? EtcdError.KEY_NOT_FOUND : null;
    }
    return request.getPrevKv() ? budget.tryReserve(previous.getValue().size()) : null;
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
