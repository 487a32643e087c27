package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.server.request.AuthorizationResult;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.read.KvReader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a client of the member would do, without the client, and with no other rights than his who
 * called. Futures fail with {@link CallRejectedException}. Any thread; nothing here blocks.
 */
final class LocalKvClient {
  /** For callers without a lease: theirs lives so long, and nobody renews it. */
  private static final long SESSION_SECONDS = 60;

  private final ConcurrencyServices.Dependencies access;
  private final Executor lane;
  private final Replica replica;
  private final ReadHandler reads;
  private final @Nullable Responder call;

  /** Who was last let through; null before the first step that writes. */
  private volatile @Nullable AuthInfo admitted;

  /**
   * @param lane where queues are read; refuses nothing
   * @param call whose caller takes the steps; null before anybody calls
   */
  LocalKvClient(ConcurrencyServices.Dependencies access, Executor lane, @Nullable Responder call) {
    this.access = access;
    this.lane = lane;
    this.replica = access.replica();
    this.reads = access.reads();
    this.call = call;
  }

  /** The steps of one call. */
  LocalKvClient by(Responder reply) {
    return new LocalKvClient(access, lane, reply);
  }

  /** The lease itself, or a new one for none. */
  CompletableFuture<Long> lease(long lease) {
    if (lease != 0) {
      return CompletableFuture.completedFuture(lease);
    }
    Command.LeaseGrant grant =
        access.grants().command(LeaseGrantRequest.newBuilder().setTTL(SESSION_SECONDS).build());
    return result(grant, BackendQuota.LEASE_COST, null)
        .thenApply(granted -> grant.request().getID());
  }

  CompletableFuture<TxnResponse> txn(TxnRequest request) {
    return result(
            new Command.Txn(request),
            BackendQuota.cost(request),
            access.checks().validateTxn(request))
        .thenApply(
            done -> {
              try {
                return TxnResponse.parseFrom(done.response());
              } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("a response of our own making is unreadable", e);
              }
            });
  }

  /** The revision of the delete, or the present one if there was nothing to delete. */
  CompletableFuture<Long> delete(ByteString key) {
    DeleteRangeRequest request = WaitQueueKeys.delete(key);
    return result(new Command.DeleteRange(request), 0, access.checks().validateDeleteRange(request))
        .thenApply(CommandResult.Success::revision);
  }

  /**
   * Gives up what an earlier step took. It isn't asked again who calls: the credentials may have
   * run out since, and whoever waits behind would wait for the lease's end. Completes with the
   * log's first answer; it may take more than one.
   */
  CompletableFuture<Void> giveUp(TxnRequest request) {
    Command command = new Command.Txn(request);
    Executor later = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, lane);
    return new WaiterKeyCleanup(replica::propose, later, () -> asAdmitted(command)).start();
  }

  /** Under the users and roles of now, which the log looks at. */
  private Command asAdmitted(Command command) {
    AuthInfo caller = admitted;
    return caller == null || caller.isAnonymous()
        ? command
        : new Command.Authenticated(
            new AuthInfo(caller.user(), access.guard().state().revision()), command);
  }

  /** A linearizable range. */
  CompletableFuture<RangeResponse> range(RangeRequest request) {
    CompletableFuture<RangeResponse> answer = new CompletableFuture<>();
    Futures.logFailure(
        reads
            .barrier()
            .thenAccept(
                failure ->
                    failure.ifPresentOrElse(
                        error -> answer.completeExceptionally(refused(error)),
                        () -> read(request, answer))));
    return answer;
  }

  private void read(RangeRequest request, CompletableFuture<RangeResponse> answer) {
    lane.execute(
        () -> {
          try {
            answer.complete(here(request));
          } catch (RuntimeException e) {
            answer.completeExceptionally(e);
          }
        });
  }

  /** A range of this member's newest state. Thread: a read thread; blocks on disk. */
  RangeResponse here(RangeRequest request) {
    RequiredPermission right = permissions -> permissions.checkRange(request);
    ReadHandler.AuthorizedView permitted =
        reads.permitted(right, caller().headers(), caller().attributes());
    ReadView allowed = permitted.view();
    if (allowed == null) {
      throw refused(permitted.reason());
    }
    try (ReadView view = allowed) {
      return RangeResponse.parseFrom(KvReader.rangeResponse(view, request));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a response of our own making is unreadable", e);
    }
  }

  /** Authorizes watches whose events are sent to the client. */
  StreamAuthorizer authorizer() {
    return new StreamAuthorizer(access.guard(), caller().headers(), caller().attributes());
  }

  /** Where queues are read. */
  Executor lane() {
    return lane;
  }

  Replica replica() {
    return replica;
  }

  /**
   * What became of a command that passes by the same checks as a client's own.
   *
   * @param cost what it may add to the store
   * @param wrong what is wrong with the request, or null
   */
  private CompletableFuture<CommandResult.Success> result(
      Command command, long cost, @Nullable EtcdError wrong) {
    CompletableFuture<CommandResult.Success> full = new CompletableFuture<>();
    if (!access.quota().admits(cost, error -> full.completeExceptionally(refused(error)))) {
      return full;
    }
    return wrong != null ? CompletableFuture.failedFuture(refused(wrong)) : permitted(command);
  }

  /** Only behind a barrier is a right known to be missing. */
  private CompletableFuture<CommandResult.Success> permitted(Command command) {
    RequiredPermission right = RequiredPermission.to(command);
    AuthorizationResult admission = access.guard().admit(caller(), right);
    if (admission.refusal() == null) {
      return propose(command, admission);
    }
    return access
        .guard()
        .barrier()
        .thenCompose(
            failure -> {
              if (failure.isPresent()) {
                throw refused(failure.get());
              }
              return propose(command, access.guard().admit(caller(), right));
            });
  }

  private CompletableFuture<CommandResult.Success> propose(
      Command command, AuthorizationResult admission) {
    if (admission.refusal() != null) {
      return CompletableFuture.failedFuture(refused(admission.refusal()));
    }
    admitted = admission.caller();
    return replica
        .propose(admission.onBehalf(command))
        .thenCompose(
            result ->
                wasOutdated(admission, result)
                    ? permitted(command)
                    : CompletableFuture.completedFuture(result.accept(DONE)));
  }

  private boolean wasOutdated(AuthorizationResult admission, ProposalResult result) {
    return result instanceof ProposalResult.Applied applied
        && applied.commandResult() instanceof CommandResult.Rejected rejected
        && access.guard().wasOutdated(admission, rejected.error());
  }

  private Responder caller() {
    if (call == null) {
      throw new IllegalStateException("steps without a caller");
    }
    return call;
  }

  static CallRejectedException refused(EtcdError error) {
    return new CallRejectedException(error.message());
  }

  private static final ResultExtractor DONE = new ResultExtractor();

  /** Gives what was done, or throws what keeps it from being done. */
  private static final class ResultExtractor
      implements ProposalResult.Visitor<CommandResult.Success>,
          CommandResult.Visitor<CommandResult.Success> {
    @Override
    public CommandResult.Success applied(ProposalResult.Applied applied) {
      return applied.commandResult().accept(this);
    }

    @Override
    public CommandResult.Success notStarted(ProposalResult.NotStarted notStarted) {
      throw refused(notStarted.error());
    }

    @Override
    public CommandResult.Success unknown(ProposalResult.Unknown unknown) {
      throw refused(unknown.error());
    }

    @Override
    public CommandResult.Success success(CommandResult.Success done) {
      return done;
    }

    @Override
    public CommandResult.Success rejected(CommandResult.Rejected rejected) {
      throw refused(rejected.error());
    }
  }
}
