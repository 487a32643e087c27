package io.tidemark.member.membership;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.ChangeMembersRequest;
import io.tidemark.api.peerpb.ChangeMembersResponse;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.Flow;
import io.tidemark.member.concurrent.MemberExecutors;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.ProposalTimestamps;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.cluster.ClusterMembers;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Proposes membership changes, and passes every other command on. Compare etcd's {@code configure}.
 *
 * <p>A change is one entry, which changes the member table and the Raft configuration together. It
 * counts in elections from the moment it is in a log, so applying it must not fail. The leader
 * therefore makes every check before it appends the entry, and appends one change at a time.
 *
 * <p>Thread-safe; no method blocks.
 */
public final class MemberChangeProposer implements Proposals {
  /** A negative sequence number exempts an entry from deduplication. */
  private static final BatchId BATCH_ID = new BatchId(0, 0, -1);

  private static final ChangeMembersResponse NOT_APPENDED =
      ChangeMembersResponse.getDefaultInstance();
  private static final ChangeMembersResponse UNKNOWN =
      ChangeMembersResponse.newBuilder().setUnknown(true).build();

  /** A change may outlast its call by a few election timeouts. */
  private static final int MAX_PENDING_CHANGES = 256;

  private final Semaphore permits = new Semaphore(MAX_PENDING_CHANGES);
  private final RaftMemberConfig config;
  private final Proposals others;
  private final MembershipManager membership;
  private final LocalReplica replica;
  private final AppliedIndexTracker appliedIndex;
  private final ReplicatedLog log;
  private final ReplicationGroup group;
  private final MemberRpc rpc;
  private final MemberExecutors executors;

  /** How long the leader waits for an entry before the proposer asks again. */
  private final long waitNanos;

  public MemberChangeProposer(
      MemberContext context, Proposals others, MembershipManager membership) {
    this.config = context.config();
    this.others = others;
    this.membership = membership;
    this.replica = context.replica();
    this.appliedIndex = context.appliedIndex();
    this.log = context.log();
    this.group = log.group();
    this.rpc = context.rpc();
    this.executors = context.executors();
    this.waitNanos = config.electionTimeout().toNanos();
  }

  @Override
  public CompletableFuture<ProposalResult> propose(Command command) {
    return MemberChanges.isChange(command)
        ? propose(command, Flow.INTERNAL, executors.completion, new CallScope())
        : others.propose(command);
  }

  @Override
  public CompletableFuture<ProposalResult> propose(
      Command command, Flow flow, Executor callbackExecutor, CallScope scope) {
    if (!MemberChanges.isChange(command)) {
      return others.propose(command, flow, callbackExecutor, scope);
    }
    if (!permits.tryAcquire()) {
      return CompletableFuture.completedFuture(
          new ProposalResult.NotStarted(EtcdError.TOO_MANY_REQUESTS));
    }
    Proposal proposal = new Proposal(encode(command), command, scope);
    Futures.whenComplete(proposal.result, (result, failure) -> permits.release());
    executors.timer.execute(proposal::send);
    return proposal.result.completeOnTimeout(
        new ProposalResult.Unknown(EtcdError.TIMEOUT),
        config.requestTimeout().toNanos(),
        TimeUnit.NANOSECONDS);
  }

  /** One change, which is sent to the leader until there is a result. Runs on the timer thread. */
  private final class Proposal {
    final CompletableFuture<ProposalResult> result = new CompletableFuture<>();
    private final long startNanos = System.nanoTime();
    private final ByteString entry;
    private final Command change;
    private final CallScope scope;
    private boolean maybeAppended;

    Proposal(ByteString entry, Command change, CallScope scope) {
      this.entry = entry;
      this.change = change;
      this.scope = scope;
    }

    void send() {
      String leader = log.leadership().leader();
      if (result.isDone()) {
        return;
      }
      if (maybeAppended && membership.table().reflects(change)) {
        succeed(membership.members());
      } else if (scope.isClosed()) {
        fail(EtcdError.CANCELED);
      } else if (membership.isRemoved()) {
        onRemoved();
      } else if (leader == null) {
        awaitLeader();
      } else {
        ChangeMembersRequest request =
            ChangeMembersRequest.newBuilder().setEntry(entry).setRetry(maybeAppended).build();
        Futures.whenComplete(
            leader.equals(log.peerId())
                ? onRequest(request)
                : rpc.changeMembers(leader, request, 3 * waitNanos),
            (response, failure) -> onResponse(response == null ? UNKNOWN : response),
            executors.timer);
      }
    }

    /** A member may hear of its removal from a probe, and never apply it. */
    private void onRemoved() {
      ClusterMembers table = membership.table();
      if (maybeAppended && removesSelf(change) && table.validate(change).isEmpty()) {
        succeed(table.after(change).members());
      } else {
        fail(EtcdError.STOPPED);
      }
    }

    /** As in etcd, the strict reconfiguration check fails without a leader, too. */
    private void awaitLeader() {
      Optional<EtcdError> error = new StrictReconfigCheck(membership.members()).check(change);
      if (!maybeAppended && error.isPresent()) {
        fail(error.get());
      } else if (!maybeAppended
          && System.nanoTime() - startNanos > config.requestTimeout().toNanos() / 2) {
        fail(change.toMessage().hasMemberPromote() ? EtcdError.TIMEOUT : EtcdError.UNHEALTHY);
      } else {
        executors.retryLater(this::send);
      }
    }

    private void onResponse(ChangeMembersResponse response) {
      if (response.hasIndex()) {
        // This member should know what the leader knew, but the leader no longer replicates to a
        // member that it has removed.
        long index = removesSelf(change) ? -1 : response.getIndex();
        Futures.whenComplete(
            awaitApplied(index, waitNanos),
            (applied, failure) -> {
              if (response.hasErrorId()) {
                complete(new CommandResult.Rejected(EtcdError.byId(response.getErrorId())));
              } else {
                succeed(response.getMembersList());
              }
            });
      } else {
        maybeAppended |= response.getUnknown();
        executors.retryLater(this::send);
      }
    }

    private void succeed(List<Member> members) {
      ByteString response = MemberChanges.response(change, members);
      complete(new CommandResult.Success(response, replica.revision()));
    }

    private void complete(CommandResult outcome) {
      long now = System.nanoTime();
      result.complete(
          new ProposalResult.Applied(outcome, new ProposalTimestamps(startNanos, now, now)));
    }

    private void fail(EtcdError error) {
      result.complete(
          maybeAppended ? new ProposalResult.Unknown(error) : new ProposalResult.NotStarted(error));
    }
  }

  /**
   * Makes one attempt at a change as the leader. Its checks see all committed entries, because a
   * follower may already have responded to a client for one that the leader has not applied.
   */
  public CompletableFuture<ChangeMembersResponse> onRequest(ChangeMembersRequest request) {
    return awaitApplied(log.entries().commitIndex(), config.requestTimeout().toNanos())
        .thenCompose(applied ->
            applied && group.isLeaderReady()
                ? validateAndAppend(request)
                : CompletableFuture.completedFuture(NOT_APPENDED));
  }

  private CompletableFuture<ChangeMembersResponse> validateAndAppend(ChangeMembersRequest request) {
    Command command = decode(request.getEntry());
    Command change = command.withUser(AuthInfo.ANONYMOUS);
    long index = appliedIndex.get(); // first, so that the table is at least as new
    ClusterMembers table = membership.table();
    if (request.getRetry() && table.reflects(change)) {
      return CompletableFuture.completedFuture(outcome(change));
    }
    ByteString entry = encode(change);
    Optional<EtcdError> error =
        authorize(command)
            .or(() -> validate(table, change))
            // The entry holds the command in Base64, next to the ID of every member.
            .or(() ->
                entry.size() > RaftLimits.MAX_ENTRY_BYTES / 2
                    ? Optional.of(EtcdError.REQUEST_TOO_LARGE)
                    : Optional.empty());
    if (error.isPresent()) {
      // An earlier attempt that is still in the log would make a rejection untrue.
      return CompletableFuture.completedFuture(
          request.getRetry() && group.hasConfigurationAfter(index)
              ? UNKNOWN
              : ChangeMembersResponse.newBuilder()
                  .setIndex(index)
                  .setErrorId(error.get().id())
                  .build());
    }
    ConfState next = LocalReplica.confState(table.after(change).members());
    OptionalLong appended = group.changeConfiguration(next, entry, index);
    return appended.isEmpty()
        ? CompletableFuture.completedFuture(NOT_APPENDED)
        : awaitApplied(appended.getAsLong(), waitNanos).thenApply(applied -> outcome(change));
  }

  /** The member that received the request may not have applied a change of the users yet. */
  private Optional<EtcdError> authorize(Command command) {
    AuthInfo user = command.user();
    return Optional.ofNullable(
        new PermissionChecker(replica.authStore().state(), user, LeaseKeyLookup.NONE).checkAdmin());
  }

  private Optional<EtcdError> validate(ClusterMembers table, Command change) {
    if (change.toMessage().hasMemberPromote()
        && table.readReplicas().contains(MemberChanges.memberId(change))) {
      return table.validate(change); // however far it lags
    }
    return new ConfChangeValidator(config.memberId(), group, membership::isStable, table.members())
        .check(change)
        .or(() -> table.validate(change));
  }

  private ChangeMembersResponse outcome(Command change) {
    long index = appliedIndex.get();
    ClusterMembers table = membership.table();
    return table.reflects(change)
        ? ChangeMembersResponse.newBuilder().setIndex(index).addAllMembers(table.members()).build()
        : UNKNOWN;
  }

  /** Returns a future with whether this member has applied an index in time. */
  private CompletableFuture<Boolean> awaitApplied(long index, long timeoutNanos) {
    CompletableFuture<Boolean> applied = new CompletableFuture<>();
    appliedIndex.whenReached(index, () -> applied.complete(true), timeoutNanos);
    return applied.completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS);
  }

  private boolean removesSelf(Command change) {
    return MemberChanges.removes(change, config.memberId());
  }

  private static ByteString encode(Command command) {
    return EntryCodec.encode(BATCH_ID, List.of(command.encode()));
  }

  /** Returns the only command of an entry. */
  static Command decode(ByteString entry) {
    List<Command> commands = EntryCodec.decode(entry).commands();
    checkArgument(commands.size() == 1, "a membership change must be alone in its entry");
    return commands.get(0);
  }
}
