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
  private static final long DEFAULT_SESSION_TTL_SECONDS = 60;

  private final ConcurrencyServices.Dependencies dependencies;
  private final Executor executor;
  private final Replica replica;
  private final ReadHandler readHandler;
  private final @Nullable Responder call;

  /** Who was last let through; null before the first step that writes. */
  private volatile @Nullable AuthInfo lastAuthInfo;

  /**
   * @param executor where queues are read; refuses nothing
   * @param call whose caller takes the steps; null before anybody calls
   */
  LocalKvClient(
      ConcurrencyServices.Dependencies dependencies, Executor executor, @Nullable Responder call) {
    this.dependencies = dependencies;
    this.executor = executor;
    this.replica = dependencies.replica();
    this.readHandler = dependencies.readHandler();
    this.call = call;
  }

  /** The steps of one call. */
  LocalKvClient forCall(Responder responder) {
    return new LocalKvClient(dependencies, executor, responder);
  }

  /** The lease itself, or a new one for none. */
  CompletableFuture<Long> leaseOrGrant(long lease) {
    if (lease != 0) {
      return CompletableFuture.completedFuture(lease);
    }
    Command.LeaseGrant grant =
        dependencies
            .grants()
            .create(LeaseGrantRequest.newBuilder().setTTL(DEFAULT_SESSION_TTL_SECONDS).build());
    return execute(grant, BackendQuota.LEASE_COST, null)
        .thenApply(granted -> grant.request().getID());
  }

  CompletableFuture<TxnResponse> txn(TxnRequest request) {
    return execute(
            new Command.Txn(request),
            BackendQuota.cost(request),
            dependencies.validator().validateTxn(request))
        .thenApply(
            success -> {
              try {
                return TxnResponse.parseFrom(success.response());
              } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("a response of our own making is unreadable", e);
              }
            });
  }

  /** The revision of the delete, or the present one if there was nothing to delete. */
  CompletableFuture<Long> delete(ByteString key) {
    DeleteRangeRequest request = WaitQueueKeys.delete(key);
    return execute(
            new Command.DeleteRange(request),
            0,
            dependencies.validator().validateDeleteRange(request))
        .thenApply(CommandResult.Success::revision);
  }

  /**
   * Gives up what an earlier step took. It isn't asked again who calls: the credentials may have
   * run out since, and whoever waits behind would wait for the lease's end. Completes with the
   * log's first answer; it may take more than one.
   */
  CompletableFuture<Void> cleanUp(TxnRequest request) {
    Command command = new Command.Txn(request);
    Executor retryExecutor = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, executor);
    return new WaiterKeyCleanup(replica::propose, retryExecutor, () -> withLastAuthInfo(command))
        .start();
  }

  /** Under the users and roles of now, which the log looks at. */
  private Command withLastAuthInfo(Command command) {
    AuthInfo authInfo = lastAuthInfo;
    return authInfo == null || authInfo.isAnonymous()
        ? command
        : new Command.Authenticated(
            new AuthInfo(authInfo.user(), dependencies.authorizer().authState().revision()),
            command);
  }

  /** A linearizable range. */
  CompletableFuture<RangeResponse> range(RangeRequest request) {
    CompletableFuture<RangeResponse> response = new CompletableFuture<>();
    Futures.logFailure(
        readHandler
            .readBarrier()
            .thenAccept(
                failure ->
                    failure.ifPresentOrElse(
                        error -> response.completeExceptionally(toException(error)),
                        () -> readAsync(request, response))));
    return response;
  }

  private void readAsync(RangeRequest request, CompletableFuture<RangeResponse> response) {
    executor.execute(
        () -> {
          try {
            response.complete(serializableRange(request));
          } catch (RuntimeException e) {
            response.completeExceptionally(e);
          }
        });
  }

  /** A range of this member's newest state. Thread: a read thread; blocks on disk. */
  RangeResponse serializableRange(RangeRequest request) {
    RequiredPermission required = permissionChecker -> permissionChecker.checkRange(request);
    ReadHandler.AuthorizedView authorized =
        readHandler.openAuthorizedView(
            required, requireCall().headers(), requireCall().attributes());
    ReadView allowed = authorized.view();
    if (allowed == null) {
      throw toException(authorized.rejection());
    }
    try (ReadView view = allowed) {
      return RangeResponse.parseFrom(KvReader.rangeResponse(view, request));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a response of our own making is unreadable", e);
    }
  }

  /** Authorizes watches whose events are sent to the client. */
  StreamAuthorizer streamAuthorizer() {
    return new StreamAuthorizer(
        dependencies.authorizer(), requireCall().headers(), requireCall().attributes());
  }

  /** Where queues are read. */
  Executor executor() {
    return executor;
  }

  Replica replica() {
    return replica;
  }

  /**
   * What became of a command that passes by the same checks as a client's own.
   *
   * @param cost what it may add to the store
   * @param validationError what is wrong with the request, or null
   */
  private CompletableFuture<CommandResult.Success> execute(
      Command command, long cost, @Nullable EtcdError validationError) {
    CompletableFuture<CommandResult.Success> overQuota = new CompletableFuture<>();
    if (!dependencies
        .quota()
        .checkAvailable(cost, error -> overQuota.completeExceptionally(toException(error)))) {
      return overQuota;
    }
    return validationError != null
        ? CompletableFuture.failedFuture(toException(validationError))
        : authorizeAndPropose(command);
  }

  /** Only behind a barrier is a right known to be missing. */
  private CompletableFuture<CommandResult.Success> authorizeAndPropose(Command command) {
    RequiredPermission required = RequiredPermission.forCommand(command);
    AuthorizationResult authorization =
        dependencies.authorizer().authorize(requireCall(), required);
    if (authorization.rejection() == null) {
      return propose(command, authorization);
    }
    return dependencies
        .authorizer()
        .readBarrier()
        .thenCompose(
            failure -> {
              if (failure.isPresent()) {
                throw toException(failure.get());
              }
              return propose(command, dependencies.authorizer().authorize(requireCall(), required));
            });
  }

  private CompletableFuture<CommandResult.Success> propose(
      Command command, AuthorizationResult authorization) {
    if (authorization.rejection() != null) {
      return CompletableFuture.failedFuture(toException(authorization.rejection()));
    }
    lastAuthInfo = authorization.authInfo();
    return replica
        .propose(authorization.withAuthInfo(command))
        .thenCompose(
            result ->
                usedStaleAuthState(authorization, result)
                    ? authorizeAndPropose(command)
                    : CompletableFuture.completedFuture(result.accept(RESULT_EXTRACTOR)));
  }

  private boolean usedStaleAuthState(AuthorizationResult authorization, ProposalResult result) {
    return result instanceof ProposalResult.Applied applied
        && applied.commandResult() instanceof CommandResult.Rejected rejected
        && dependencies.authorizer().usedStaleAuthState(authorization, rejected.error());
  }

  private Responder requireCall() {
    if (call == null) {
      throw new IllegalStateException("steps without a caller");
    }
    return call;
  }

  static CallRejectedException toException(EtcdError error) {
    return new CallRejectedException(error.message());
  }

  private static final ResultExtractor RESULT_EXTRACTOR = new ResultExtractor();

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
      throw toException(notStarted.error());
    }

    @Override
    public CommandResult.Success unknown(ProposalResult.Unknown unknown) {
      throw toException(unknown.error());
    }

    @Override
    public CommandResult.Success success(CommandResult.Success success) {
      return success;
    }

    @Override
    public CommandResult.Success rejected(CommandResult.Rejected rejected) {
      throw toException(rejected.error());
    }
  }
}
