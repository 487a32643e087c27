package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.alarm.AlarmApplier;
import io.tidemark.statemachine.auth.AuthApplier;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.kv.TxnValidator;
import io.tidemark.statemachine.lease.LeaseTxn;
import io.tidemark.statemachine.member.DowngradeSchema;
import io.tidemark.statemachine.member.MemberApplier;
import io.tidemark.statemachine.request.RequestValidator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies the commands of one entry, each as a whole or not at all.
 *
 * <p>A command is checked completely before it writes: nothing can be taken back within an entry.
 * Thread: apply.
 */
public final class CommandApplier implements Command.Visitor<CommandResult> {
  private final WriteTxn batch;
  private final KvView keys;

  /** For checks: {@link #keys} never throw, since nothing may stop a command that has written. */
  private final KvView boundedKeys;

  private final ApplyBudget room = new ApplyBudget();
  private final LeaseTxn leases;
  private final LeaseApplier leaseSteps;
  private final AuthApplier auth;
  private final AlarmApplier alarms;
  private final MemberApplier members;
  private final KvApplier steps;
  private final KvCounters counters;
  private long compactRevision;
  private @Nullable DowngradeInfo downgrade;

  public CommandApplier(
      long term,
      WriteTxn batch,
      LeaseTxn leases,
      AuthApplier auth,
      AlarmApplier alarms,
      KvCounters counters) {
    this.counters = counters;
    this.batch = batch;
    this.keys = new WriteTxnKvView(batch, Long.MAX_VALUE);
    this.boundedKeys = new WriteTxnKvView(batch, ApplyBudget.ANSWER_BYTES_MAX);
    this.leases = leases;
    this.leaseSteps = new LeaseApplier(term, batch, leases, keys, room, counters);
    this.auth = auth;
    this.alarms = alarms;
    this.members = new MemberApplier(batch);
    this.steps = new KvApplier(batch, keys, leases);
  }

  /** Applies one command and seals its revision. */
  public CommandResult apply(Command command) {
    if (batch.replacedBytes() > ApplyBudget.REPLACED_BYTES_MAX) {
      return rejected(EtcdError.TOO_MANY_REQUESTS); // it needs an entry of its own
    }
    CommandResult outcome = applyAs(AuthInfo.ANONYMOUS, command);
    batch.finishCommand();
    return outcome;
  }

  /** What somebody may not do changes nothing, whatever else is wrong with it. */
  private CommandResult applyAs(AuthInfo caller, Command command) {
    if (auth.state().enabled()) {
      Optional<EtcdError> denied =
          command.on(
              new CommandAuthorizer(new PermissionChecker(auth.state(), caller, leases::keys)));
      if (denied.isPresent()) {
        return rejected(denied.get());
      }
    }
    if (!alarms.alarms().all().isEmpty()) {
      Optional<EtcdError> forbidden = command.on(new AlarmGuard(alarms.alarms()));
      if (forbidden.isPresent()) {
        return rejected(forbidden.get());
      }
    }
    return command.on(this);
  }

  /** The compact revision that a command of this entry has set, or 0. */
  public long compactRevision() {
    return compactRevision;
  }

  /** What a command of this entry has set as the wish to go back to an older version. */
  public Optional<DowngradeInfo> downgrade() {
    return Optional.ofNullable(downgrade);
  }

  /** What the commands so far did to the members. */
  public MemberApplier members() {
    return members;
  }

  @Override
  public CommandResult put(Command.Put command) {
    PutRequest request = command.request();
    EtcdError refusal = putRefusal(request);
    if (refusal != null) {
      return rejected(refusal);
    }
    counters.countPut(request);
    return done(steps.putResponse(request));
  }

  @Override
  public CommandResult deleteRange(Command.DeleteRange command) {
    EtcdError refusal = RequestValidator.deleteRange(command.request());
    if (refusal == null) {
      TxnPlan plan = new TxnPlan(true, List.of(new TxnPlan.Step.DeleteRange(command.request())));
      refusal = TxnValidator.refusal(plan, boundedKeys, leases::exists, room);
    }
    if (refusal != null) {
      return rejected(refusal);
    }
    counters.countDeleteRange(command.request());
    return done(steps.deleteRangeResponse(command.request()));
  }

  @Override
  public CommandResult txn(Command.Txn command) {
    EtcdError wrong = RequestValidator.txn(command.request());
    if (wrong != null) {
      return rejected(wrong);
    }
    TxnPlan plan = TxnPlan.of(command.request(), keys);
    EtcdError refusal = TxnValidator.refusal(plan, boundedKeys, leases::exists, room);
    if (refusal != null) {
      return rejected(refusal);
    }
    counters.countTxn(command.request(), plan, /* readOnly= */ false);
    List<ByteString> operations = plan.run(steps);
    return done(ResponseEncoder.txn(keys.revision(), plan.succeeded(), operations));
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
    if (revision <= batch.compactRevision()) {
      return rejected(EtcdError.COMPACTED);
    }
    if (revision > batch.revision()) {
      return rejected(EtcdError.FUTURE_REV);
    }
    batch.compact(revision);
    compactRevision = revision;
    return done(ResponseEncoder.headerOnly(keys.revision()));
  }

  @Override
  public CommandResult publishMember(Command.PublishMember command) {
    return members
        .publish(command.member())
        .map(CommandApplier::rejected)
        .orElseGet(() -> done(ByteString.EMPTY));
  }

  @Override
  public CommandResult changeMembers(Command.ChangeMembers command) {
    return command
        .change()
        .on(members)
        .map(CommandApplier::rejected)
        .orElseGet(() -> done(command.change().on(new MemberResponseEncoder(members.members()))));
  }

  @Override
  public CommandResult auth(Command.Auth command) {
    return command
        .change()
        .on(auth)
        .map(CommandApplier::rejected)
        .orElseGet(
            () -> done(AuthResponseEncoder.of(command.change(), keys.revision(), auth.token())));
  }

  @Override
  public CommandResult onBehalf(Command.Authenticated command) {
    return applyAs(command.caller(), command.command());
  }

  @Override
  public CommandResult alarm(Command.Alarm command) {
    AlarmResponse listed =
        AlarmResponse.newBuilder().addAllAlarms(alarms.run(command.request())).build();
    return done(ResponseEncoder.headerOnly(keys.revision()).concat(listed.toByteString()));
  }

  @Override
  public CommandResult raiseAlarm(Command.RaiseAlarm command) {
    alarms.raise(command.alarm());
    return done(ByteString.EMPTY);
  }

  @Override
  public CommandResult downgrade(Command.Downgrade command) {
    batch.tablePut(SystemTable.META, DowngradeSchema.KEY, command.info().toByteString());
    downgrade = command.info();
    return done(ResponseEncoder.headerOnly(keys.revision()));
  }

  @Override
  public CommandResult leaseGrant(Command.LeaseGrant command) {
    return leaseSteps.grant(command.request());
  }

  @Override
  public CommandResult leaseRevoke(Command.LeaseRevoke command) {
    return leaseSteps.revoke(command.request().getID());
  }

  @Override
  public CommandResult renewLeases(Command.RenewLeases command) {
    return leaseSteps.renew(command.renewals());
  }

  @Override
  public CommandResult expireLease(Command.ExpireLease command) {
    return leaseSteps.expire(command.expiry());
  }

  private @Nullable EtcdError putRefusal(PutRequest request) {
    EtcdError wrong = RequestValidator.put(request);
    if (wrong != null) {
      return wrong;
    }
    if (request.getLease() != 0 && !leases.exists(request.getLease())) {
      return EtcdError.LEASE_NOT_FOUND;
    }
    boolean keeps = request.getIgnoreValue() || request.getIgnoreLease();
    if (!keeps && !request.getPrevKv()) {
      return null;
    }
    KeyValue previous = batch.get(request.getKey());
    if (previous == null) {
      return keeps ? EtcdError.KEY_NOT_FOUND : null;
    }
    return request.getPrevKv() ? room.take(0, previous.getValue().size()) : null;
  }

  private CommandResult done(ByteString response) {
    return new CommandResult.Success(response, keys.revision());
  }

  private static CommandResult rejected(EtcdError error) {
    return new CommandResult.Rejected(error);
  }
}
