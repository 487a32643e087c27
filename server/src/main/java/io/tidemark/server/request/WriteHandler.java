package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.member.membership.ClusterAdmin;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.ProposalTimestamps;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.WriteResponse;
import io.tidemark.statemachine.quota.QuotaRejection;
import io.tidemark.statemachine.standby.Standby;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Passes the writes of clients to the {@link WritePipeline}, and sends their responses. */
public record WriteHandler(
    WritePipeline pipeline,
    ClusterAdmin admin,
    LocalStore store,
    ReadHandler readHandler,
    Executor readExecutor,
    ResponseHeaders responseHeaders) {

  /** Checks and proposes a command, and sends its response. Does not block. */
  public void propose(Command command, Responder responder) {
    if (!WriteResponse.hasKeyValues(command)) {
      propose(command, responder, UnaryOperator.identity());
      return;
    }
    CompactionHold hold = store.holdCompaction();
    responder.onResponded(hold::close);
    write(command, responder, result -> send(command, result, hold, responder));
  }

  /**
   * Like {@link #propose(Command, Responder)}, but converts the command's response with {@code
   * mapResponse} before sending it.
   */
  public void propose(Command command, Responder responder, UnaryOperator<ByteString> mapResponse) {
    write(command, responder, sender(responder, mapResponse));
  }

  /** Like {@link #propose(Command, Responder)}, but leaves the sending to {@code send}. */
  public void proposeThen(Command command, Responder responder, Consumer<ByteString> send) {
    write(command, responder, result -> send.accept(responseHeaders.withHeader(result.response())));
  }

  /**
   * Sends a response with key-values. Those of a large one are read from the history, unless
   * applying has returned them and the client is fast. Nothing refers to the command afterwards.
   */
  private void send(
      Command command, CommandResult.Success result, CompactionHold hold, Responder responder) {
    ByteString message = responseHeaders.withHeader(result.response());
    if (result.complete() && responder.isSmall(message)) {
      responder.sendAndClose(message);
      return;
    }
    responder.onApplied(message);
    Charge queued = CallAttributes.memory(responder.attributes()).newCharge();
    queued.set(result.complete() ? message.size() : 0);
    responder.onResponded(queued::release);
    ResponseRead read =
        new ResponseRead(
            responseHeaders,
            new WriteResponse(command, result),
            result.revision(),
            responder::isDone,
            result.complete() ? message : null);
    // Opening a view may block, and this is an event loop.
    ReadCall call = readHandler.newCall(responder);
    call.submit(readExecutor, new HeldViews(hold, read, responder), call.responding(read));
  }

  /**
   * Opens the views of one response. The first ends the hold, because a client decides how long the
   * read takes.
   */
  private final class HeldViews implements ReadCall.Views {
    private final CompactionHold hold;
    private final ResponseRead read;
    private final Responder responder;
    private @Nullable PinnedView pin;

    HeldViews(CompactionHold hold, ResponseRead read, Responder responder) {
      this.hold = hold;
      this.read = read;
      this.responder = responder;
    }

    @Override
    public void withView(Consumer<ReadView> action) {
      if (pin != null) {
        ReadCall.views(pin, responder).withView(action);
        return;
      }
      try (ReadView view = store.view(hold)) {
        pin = read.pin(view);
        responder.onResponded(pin::close);
        hold.close();
        action.accept(view);
      }
    }
  }

  private static final class ResponseRead extends KvRead {
    private final WriteResponse response;
    private final long revision;

    /** The complete response of the state machine, until it is sent. */
    private @Nullable ByteString applied;

    ResponseRead(
        ResponseHeaders headers,
        WriteResponse response,
        long revision,
        BooleanSupplier cancelled,
        @Nullable ByteString applied) {
      super(headers, view -> response.read(view, cancelled));
      this.response = response;
      this.revision = revision;
      this.applied = applied;
    }

    @Override
    long revision(ReadView view) {
      return revision;
    }

    @Override
    public ByteString apply(ReadView view) {
      ByteString first = applied;
      applied = null;
      return first == null ? super.apply(view) : first;
    }

    @Override
    public PinnedView pin(ReadView view) {
      return view.pinRevision(response.oldestRevision());
    }

    @Override
    public long heapBytes(long requestBytes) {
      return super.heapBytes(response.heapBytes());
    }
  }

  /**
   * Proposes a compaction. The response waits for the other members, so that none of them accepts a
   * watch below the compaction afterwards. For a physical compaction, it also waits until the
   * history has been removed from this member's disk.
   */
  public void compact(CompactionRequest request, Responder responder) {
    write(
        Command.of(m -> m.setCompact(request)),
        responder,
        result ->
            responder.after(
                request.getPhysical()
                    ? CompletableFuture.allOf(
                        admin.awaitOtherVoters(), store.physicalCompaction(request.getRevision()))
                    : admin.awaitOtherVoters(),
                done -> responder.sendAndClose(responseHeaders.withHeader(result.response()))));
  }

  private void write(
      Command command, Responder responder, Consumer<CommandResult.Success> onSuccess) {
    pipeline.write(
        command, responder, new Responding(store, responder, onSuccess, responder::fail));
  }

  /**
   * Proposes the command of a login, and sends its response.
   *
   * @param mapResponse converts the response before it is sent
   * @param onRejected called if the state machine rejects the command
   */
  public void proposeWithoutAuthorization(
      Command command,
      Responder responder,
      UnaryOperator<ByteString> mapResponse,
      Consumer<EtcdError> onRejected) {
    pipeline.writeUnchecked(
        command,
        responder,
        new Responding(store, responder, sender(responder, mapResponse), onRejected));
  }

  private Consumer<CommandResult.Success> sender(
      Responder responder, UnaryOperator<ByteString> mapResponse) {
    return result ->
        responder.sendAndClose(responseHeaders.withHeader(mapResponse.apply(result.response())));
  }

  private record Responding(
      LocalStore store,
      Responder responder,
      Consumer<CommandResult.Success> onSuccess,
      Consumer<EtcdError> onRejected)
      implements WritePipeline.Listener {
    @Override
    public Consumer<ProposalResult> onProposing(AuthInfo user) {
      responder.enterStage(CallStage.LOG);
      return _ -> {};
    }

    @Override
    public void onResult(ProposalResult result) {
      switch (result) {
        case ProposalResult.Applied(CommandResult outcome, ProposalTimestamps timestamps) -> {
          responder.recordWriteStages(timestamps);
          switch (outcome) {
            case CommandResult.Success success -> onSuccess.accept(success);
            case CommandResult.Rejected(EtcdError error) -> onRejected.accept(error);
            case CommandResult.RejectedByQuota(QuotaRejection rejection) ->
                responder.fail(
                    rejection.error(),
                    RpcStatus.of(rejection.error()).withDescription(rejection.message()));
          }
        }
        case ProposalResult.NotStarted(EtcdError error)
            when error == EtcdError.STANDBY && store.standby() instanceof Standby.Copy standby ->
            responder.fail(
                error,
                RpcStatus.of(error)
                    .withDescription(
                        error.message()
                            + "; send them to its source, "
                            + standby.progress().source().getUrls()));
        case ProposalResult.NotStarted(EtcdError error) -> responder.fail(error);
        case ProposalResult.Unknown(EtcdError error) -> responder.fail(error);
      }
    }
  }
}
