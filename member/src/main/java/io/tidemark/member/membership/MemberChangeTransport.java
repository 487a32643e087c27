package io.tidemark.member.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.ChangeMembersRequest;
import io.tidemark.api.peerpb.ChangeMembersResponse;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.propose.Attempt;
import io.tidemark.member.propose.ProposalTransport;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.cluster.ClusterMembers;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the proposer's attempts at membership changes, each of which must be alone in its entry.
 * The result comes from the leader's {@link MemberChangeHandler}, because it appends no change that
 * it rejects, and replicates none to the member that it removes.
 *
 * <p>Thread-safe; no method blocks.
 *
 * @param handler this member's own
 */
public record MemberChangeTransport(
    MemberContext context, MembershipManager membership, MemberChangeHandler handler)
    implements ProposalTransport {
  /** A change can end without a leader, so the proposer must make its attempts even then. */
  private static final String NO_LEADER = "";

  @Override
  public String leader() {
    return Objects.requireNonNullElse(context.log().leadership().leader(), NO_LEADER);
  }

  @Override
  public CompletableFuture<Attempt.Result> send(Attempt attempt) {
    Command change = MemberChangeHandler.decode(attempt.entry().get());
    if (attempt.maybeAppended() && membership.table().reflects(change)) {
      return completedFuture(succeeded(change, membership.members()));
    }
    if (membership.isRemoved()) {
      return completedFuture(afterRemoval(change, attempt));
    }
    if (attempt.leader().equals(NO_LEADER)) {
      return completedFuture(withoutLeader(change, attempt));
    }
    return completedFuture(attempt)
        .thenComposeAsync(this::askLeader, context.executors().timer)
        .thenCompose(response -> onResponse(change, response))
        .exceptionally(_ -> new Attempt.Submitted(SubmitResult.UNKNOWN));
  }

  /** A member may hear of its removal from a probe, and never apply it. */
  private Attempt.Result afterRemoval(Command change, Attempt attempt) {
    ClusterMembers table = membership.table();
    return attempt.maybeAppended() && removesSelf(change) && table.validate(change).isEmpty()
        ? succeeded(change, table.after(change).members())
        : new Attempt.GivenUp(EtcdError.STOPPED);
  }

  /** As in etcd, the strict reconfiguration check fails without a leader, too. */
  private Attempt.Result withoutLeader(Command change, Attempt attempt) {
    if (!attempt.maybeAppended()) {
      Optional<EtcdError> error = new StrictReconfigCheck(membership.members()).check(change);
      if (error.isPresent()) {
        return new Attempt.GivenUp(error.get());
      }
      if (attempt.timeoutNanos() < context.config().requestTimeout().toNanos() / 2) {
        return new Attempt.GivenUp(
            change.toMessage().hasMemberPromote() ? EtcdError.TIMEOUT : EtcdError.UNHEALTHY);
      }
    }
    return new Attempt.Submitted(SubmitResult.REJECTED);
  }

  private CompletableFuture<ChangeMembersResponse> askLeader(Attempt attempt) {
    ChangeMembersRequest request =
        ChangeMembersRequest.newBuilder()
            .setEntry(attempt.entry().get())
            .setRetry(attempt.maybeAppended())
            .build();
    return attempt.leader().equals(context.log().peerId())
        ? handler.onRequest(request)
        : context.rpc().changeMembers(attempt.leader(), request, 3 * handler.waitNanos);
  }

  private CompletableFuture<Attempt.Result> onResponse(
      Command change, ChangeMembersResponse response) {
    if (!response.hasIndex()) {
      return completedFuture(
          new Attempt.Submitted(
              response.getUnknown() ? SubmitResult.UNKNOWN : SubmitResult.REJECTED));
    }
    // This member should know what the leader knew, unless the leader no longer replicates to it.
    long index = removesSelf(change) ? -1 : response.getIndex();
    return handler
        .awaitApplied(index, handler.waitNanos)
        .thenApply(_ ->
            response.hasErrorId()
                ? new Attempt.Decided(
                    new CommandResult.Rejected(EtcdError.byId(response.getErrorId())))
                : succeeded(change, response.getMembersList()));
  }

  private Attempt.Result succeeded(Command change, List<Member> members) {
    return new Attempt.Decided(
        new CommandResult.Success(
            MemberChanges.response(change, members), context.replica().revision()));
  }

  private boolean removesSelf(Command change) {
    return MemberChanges.removes(change, context.config().memberId());
  }
}
