package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.server.flow.MessageCursor;
import io.tidemark.server.request.RepeatableRead;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.request.WritePipeline;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.WriteResponse;
import io.tidemark.statemachine.quota.QuotaRejection;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.model.WatchAuthorizer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-process KV and lease client that acts with the permissions of the user who made the Lock or
 * Election call. Comparable to etcd's {@code v3client}.
 *
 * <p>Futures fail with {@link CallRejectedException}, and never complete once the call is done.
 * Thread-safe; only {@link #serializableRange} blocks.
 */
final class LocalKvClient {
  static final String NOT_LEADER = "election: not leader";

  /**
   * The TTL of the lease that is granted for a request without one. That lease is never renewed.
   */
  private static final long DEFAULT_SESSION_TTL_SECONDS = 60;

  private final ServiceContext context;
  private final WatchableStore watchableStore;
  private final LeaseGrantFactory grants;
  private final Responder call;

  /** The user of the last authorized write. */
  private volatile AuthInfo lastAuthInfo = AuthInfo.ANONYMOUS;

  /** The key of an {@link #enqueue} in progress. */
  private volatile @Nullable ByteString enqueuedKey;

  /**
   * Creates a client.
   *
   * @param call the call whose credentials are used
   */
  LocalKvClient(
      ServiceContext context,
      WatchableStore watchableStore,
      LeaseGrantFactory grants,
      Responder call) {
    this.context = context;
    this.watchableStore = watchableStore;
    this.grants = grants;
    this.call = call;
  }

  /**
   * Sends the value of an election's leader at the pace of the client. A large one is read again if
   * the client pauses, unless its revision has been compacted. Blocks.
   *
   * @param revision a revision at which the key had this value
   */
  void sendLeader(KeyValue leader, long revision, Runnable onSent) {
    ByteString response = leaderResponse(leader, revision);
    MessageCursor.Source source = null;
    if (!call.isSmall(response)) {
      ByteString key = ByteString.copyFrom(leader.getKey().toByteArray());
      RepeatableRead read =
          view -> leaderResponse(Objects.requireNonNull(view.get(key, revision)), revision);
      try (ReadView view = context.store().view()) {
        if (view.compactRevision() <= revision) {
          source =
              context
                  .readHandler()
                  .newCall(call)
                  .newSource(view.pinRevision(revision), read, response.size());
        }
      }
    }
    call.sendInParts(response, response.size(), source, onSent);
  }

  private ByteString leaderResponse(KeyValue leader, long revision) {
    return LeaderResponse.newBuilder()
        .setHeader(header(revision))
        .setKv(leader)
        .build()
        .toByteString();
  }

  Responder call() {
    return call;
  }

  ResponseHeader header(long revision) {
    return context.header(revision);
  }

  /** Returns {@code lease}, or grants a new lease if it is 0. */
  CompletableFuture<Long> leaseOrGrant(long lease) {
    if (lease != 0) {
      return CompletableFuture.completedFuture(lease);
    }
    Command grant =
        grants.create(LeaseGrantRequest.newBuilder().setTTL(DEFAULT_SESSION_TTL_SECONDS).build());
    return write(grant).thenApply(granted -> grant.toMessage().getLeaseGrant().getID());
  }

  /**
   * Writes a waiter's key. If that creates the key after the call is done, deletes it again.
   *
   * @param onCreated otherwise receives the revision that created it, even if the call then ends
   *     before the response has been read
   */
  CompletableFuture<TxnResponse> enqueue(
      ByteString name, ByteString value, long lease, LongConsumer onCreated) {
    enqueuedKey = WaitQueueKeys.key(name, lease);
    return txn(
            WaitQueueKeys.enqueueTxn(name, value, lease),
            result -> {
              if (txnResponse(result.response()).getSucceeded()) {
                onCreated.accept(result.revision());
              }
            })
        .whenComplete((response, failure) -> enqueuedKey = null);
  }

  /**
   * Updates a candidate's value if its key still has the original create revision, and yields the
   * revision of that write. The future fails with "election: not leader" otherwise.
   */
  CompletableFuture<Long> proclaim(LeaderKey leader, long lease, ByteString value) {
    return txn(WaitQueueKeys.ifOwned(leader, WaitQueueKeys.put(leader.getKey(), value, lease)))
        .thenApply(done -> {
          if (!done.getSucceeded()) {
            throw new CallRejectedException(NOT_LEADER);
          }
          return done.getHeader().getRevision();
        });
  }

  CompletableFuture<TxnResponse> txn(TxnRequest request) {
    return txn(request, result -> {});
  }

  private CompletableFuture<TxnResponse> txn(
      TxnRequest request, Consumer<CommandResult.Success> onApplied) {
    Command command = Command.txn(request);
    CompactionHold hold = context.store().holdCompaction();
    call.onResponded(hold::close);
    return write(command)
        .thenCompose(result -> {
          onApplied.accept(result);
          return result.complete()
              ? CompletableFuture.completedFuture(result.response())
              : CompletableFuture.supplyAsync(() -> read(command, result, hold), executor());
        })
        .whenComplete((response, failure) -> hold.close())
        .thenApply(LocalKvClient::txnResponse);
  }

  private ByteString read(Command command, CommandResult.Success result, CompactionHold hold) {
    try (ReadView view = context.store().view(hold)) {
      return new WriteResponse(command, result).readAll(view);
    } catch (RevisionException replacedBySnapshot) {
      throw new CallRejectedException(EtcdError.TIMEOUT);
    }
  }

  private static TxnResponse txnResponse(ByteString response) {
    try {
      return TxnResponse.parseFrom(response);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to parse locally generated TxnResponse", e);
    }
  }

  /**
   * Deletes a key. The future yields the revision of the deletion, or the current revision if the
   * key did not exist.
   */
  CompletableFuture<Long> delete(ByteString key) {
    DeleteRangeRequest request = DeleteRangeRequest.newBuilder().setKey(key).build();
    return write(Command.deleteRange(request)).thenApply(CommandResult.Success::revision);
  }

  /**
   * Proposes a transaction that deletes a waiter's key, and retries it if necessary. The call is
   * not authenticated again: its credentials may have expired, and later waiters would then be
   * blocked until the lease expires. The future completes after the first attempt.
   */
  CompletableFuture<Void> cleanUp(TxnRequest request) {
    return cleaner().cleanUp(request);
  }

  ScheduledExecutorService eventLoop() {
    return CallAttributes.eventLoop(call.attributes());
  }

  private Cleaner cleaner() {
    return new Cleaner(context, eventLoop(), call.flow(), lastAuthInfo);
  }

  /**
   * Deletes keys as a call's user, without retaining the call. A deletion waits in the client's
   * flow, so that a client cannot abandon keys faster than they are deleted.
   */
  private record Cleaner(ServiceContext context, Executor executor, Flow flow, AuthInfo authInfo) {
    CompletableFuture<Void> cleanUp(TxnRequest request) {
      Command command = Command.txn(request);
      return new WaiterKeyCleanup(
              attempt -> context.proposals().propose(attempt, flow, executor, new CallScope()),
              CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, executor),
              () -> asUser(command))
          .start();
    }

    /** Uses the current auth revision, because the state machine rejects an older one. */
    private Command asUser(Command command) {
      return authInfo.isAnonymous()
          ? command
          : command.withUser(
              new AuthInfo(authInfo.user(), context.authorizer().authState().revision()));
    }

    Consumer<ProposalResult> deleteIfCreated(@Nullable ByteString key) {
      return result -> {
        if (key != null
            && result instanceof ProposalResult.Applied applied
            && applied.commandResult() instanceof CommandResult.Success success
            && txnResponse(success.response()).getSucceeded()) {
          var unused = cleanUp(WaitQueueKeys.deleteIfUnmodifiedTxn(key, success.revision()));
        }
      };
    }
  }

  /** Performs a linearizable range read. */
  CompletableFuture<RangeResponse> range(RangeRequest request) {
    return readBarrier().thenApplyAsync(passed -> serializableRange(request), executor());
  }

  private CompletableFuture<Void> readBarrier() {
    return call.scope()
        .bind(context.authorizer().readBarrier())
        .thenAccept(failure -> {
          if (failure.isPresent()) {
            throw new CallRejectedException(failure.get());
          }
        });
  }

  /**
   * Reads a range from this member's latest applied state. Blocks on disk I/O, so it must run on a
   * read thread.
   */
  RangeResponse serializableRange(RangeRequest request) {
    RequiredPermission required = permissionChecker -> permissionChecker.checkRange(request);
    Consumer<EtcdError> onRejected =
        error -> {
          throw new CallRejectedException(error);
        };
    try (ReadView view =
        Objects.requireNonNull(context.readHandler().openView(required, call, onRejected))) {
      return RangeResponse.parseFrom(KvReader.rangeResponse(view, request));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to parse locally generated RangeResponse", e);
    }
  }

  /** Returns the authorizer for watches whose events are sent to the client. */
  StreamAuthorizer streamAuthorizer() {
    return new StreamAuthorizer(context.authorizer(), call.headers(), call.attributes());
  }

  /**
   * Returns the executor for reading the keys of a lock or an election, which drops its tasks once
   * the call is done.
   */
  Executor executor() {
    CallScope scope = call.scope();
    return read -> {
      try {
        context
            .readExecutors()
            .locks()
            .execute(
                new FairExecutor.Task(
                    Flow.INTERNAL, FairExecutor.TASK_OVERHEAD_BYTES, scope, scope.bind(read)));
      } catch (RejectedExecutionException stopped) {
        // The member is stopping, which ends the call.
      }
    };
  }

  /**
   * Opens a watch stream that is charged to the call's client. Must be called on its event loop.
   */
  WatchStream newWatchStream(WatchAuthorizer authorizer, Runnable onOutbound) {
    WatchStream stream = watchableStore.newWatchStream(eventLoop(), "", authorizer, onOutbound);
    stream.setFlow(call.flow());
    return stream;
  }

  /** Proposes a command after the same checks as a client's own request. */
  private CompletableFuture<CommandResult.Success> write(Command command) {
    CompletableFuture<CommandResult.Success> written = new CompletableFuture<>();
    WritePipeline.Listener listener =
        new WritePipeline.Listener() {
          @Override
          public Consumer<ProposalResult> onProposing(AuthInfo user) {
            lastAuthInfo = user;
            return cleaner().deleteIfCreated(enqueuedKey);
          }

          @Override
          public void onResult(ProposalResult result) {
            switch (result) {
              case ProposalResult.Applied(CommandResult.Success success, _) ->
                  written.complete(success);
              case ProposalResult.Applied(CommandResult.RejectedByQuota(QuotaRejection cause), _) ->
                  written.completeExceptionally(new CallRejectedException(cause));
              default ->
                  written.completeExceptionally(
                      new CallRejectedException(result.failure().orElseThrow()));
            }
          }
        };
    context.writeHandler().pipeline().write(command, call, listener);
    return written;
  }
}
