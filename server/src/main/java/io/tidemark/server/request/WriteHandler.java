package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.member.membership.ClusterAdmin;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.MessageCursor;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.RepeatableResponse;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Proposes commands to Raft and sends their results to the client. Cancellation or an expired
 * deadline drops a command that is still queued; afterwards it only discards the response. Compare
 * etcd's {@code processInternalRaftRequestOnce}.
 */
public record WriteHandler(
    Proposals proposals,
    ClusterAdmin admin,
    LocalStore store,
    Authorizer authorizer,
    ReadHandler readHandler,
    Executor readExecutor,
    ResponseHeaders responseHeaders) {

  /** Authorizes and proposes a command, and sends its response. Does not block. */
  public void propose(Command command, Responder responder) {
    authorizeAndPropose(command, responder, result -> send(command, result, responder));
  }

  /**
   * Like {@link #propose(Command, Responder)}, but converts the command's response with {@code
   * mapResponse} before sending it.
   */
  public void propose(Command command, Responder responder, UnaryOperator<ByteString> mapResponse) {
    authorizeAndPropose(
        command,
        responder,
        result ->
            responder.sendAndClose(
                responseHeaders.withHeader(mapResponse.apply(result.response()))));
  }

  /**
   * Sends a response. The key-values of a large one are only cached, and are read again from the
   * history for a slow client. Nothing refers to the command afterwards.
   */
  private void send(Command command, CommandResult.Success result, Responder responder) {
    ByteString message = responseHeaders.withHeader(result.response());
    if (responder.isSmall(message)) {
      responder.sendAndClose(message);
      return;
    }
    // Opening a view may block, and this is an event loop.
    Charge queued = CallAttributes.memory(responder.attributes()).newCharge();
    queued.set(message.size());
    responder.setOnDoneHandler(queued::release);
    ReadHandler.submit(
        readExecutor,
        responder,
        () -> {
          queued.release();
          responder.enterStage(CallStage.REPLY);
          sendInParts(command, result, message, responder);
        });
  }

  private void sendInParts(
      Command command, CommandResult.Success result, ByteString message, Responder responder) {
    MessageCursor.Source source = null;
    try (ReadView view = store.view()) {
      RepeatableResponse response = RepeatableResponse.of(command, result, view);
      if (response != null) {
        source = readHandler.newSource(view, new ResponseRead(response), message.size(), responder);
      }
    }
    responder.sendInParts(message, message.size(), source, responder::complete);
  }

  private record ResponseRead(RepeatableResponse response) implements RepeatableRead {
    @Override
    public ByteString apply(ReadView view) {
      return response.read(view);
    }

    @Override
    public long heapBytes(long requestBytes) {
      return response.heapBytes();
    }

    /** "Compacted" would tell the client that its write has had no effect. */
    @Override
    public EtcdError expiredError() {
      return EtcdError.TIMEOUT;
    }
  }

  /**
   * Proposes a compaction. The response waits for the other members, so that none of them accepts a
   * watch below the compaction afterwards. For a physical compaction, it also waits until the
   * history has been removed from this member's disk.
   */
  public void compact(CompactionRequest request, Responder responder) {
    authorizeAndPropose(
        new Command.Compact(request),
        responder,
        result ->
            responder.after(
                request.getPhysical()
                    ? CompletableFuture.allOf(
                        admin.awaitOtherVoters(), store.physicalCompaction(request.getRevision()))
                    : admin.awaitOtherVoters(),
                done -> responder.sendAndClose(responseHeaders.withHeader(result.response()))));
  }

  private void authorizeAndPropose(
      Command command, Responder responder, Consumer<CommandResult.Success> onSuccess) {
    authorizer.authorizeWriteThen(
        responder,
        RequiredPermission.forCommand(command),
        authorization ->
            submit(
                authorization.withAuthInfo(command),
                responder,
                onSuccess,
                rejection -> {
                  if (authorizer.usedStaleAuthState(authorization, rejection)) {
                    authorizeAndPropose(command, responder, onSuccess);
                  } else {
                    responder.fail(rejection);
                  }
                }));
  }

  /**
   * Proposes a command that requires no permission, and sends its response.
   *
   * @param mapResponse converts the response before it is sent
   * @param onRejected called if the state machine rejects the command
   */
  public void proposeWithoutAuthorization(
      Command command,
      Responder responder,
      UnaryOperator<ByteString> mapResponse,
      Consumer<EtcdError> onRejected) {
    submit(
        command,
        responder,
        result ->
            responder.sendAndClose(
                responseHeaders.withHeader(mapResponse.apply(result.response()))),
        onRejected);
  }

  private void submit(
      Command command,
      Responder responder,
      Consumer<CommandResult.Success> onSuccess,
      Consumer<EtcdError> onRejected) {
    if (responder.isDone()) {
      return;
    }
    responder.enterStage(CallStage.LOG);
    responder.after(
        proposals.propose(
            command,
            responder.flow(),
            CallAttributes.eventLoop(responder.attributes()),
            responder.scope()),
        result -> result.accept(new ResultHandler(responder, onSuccess, onRejected)));
  }

  private record ResultHandler(
      Responder responder,
      Consumer<CommandResult.Success> onSuccess,
      Consumer<EtcdError> onRejected)
      implements ProposalResult.Visitor<Void>, CommandResult.Visitor<Void> {
    @Override
    public Void applied(ProposalResult.Applied applied) {
      responder.recordWriteStages(applied.timestamps());
      return applied.commandResult().accept(this);
    }

    @Override
    public Void notStarted(ProposalResult.NotStarted notStarted) {
      return fail(notStarted.error());
    }

    @Override
    public Void unknown(ProposalResult.Unknown unknown) {
      return fail(unknown.error());
    }

    @Override
    public Void success(CommandResult.Success success) {
      onSuccess.accept(success);
      return null;
    }

    @Override
    public Void rejected(CommandResult.Rejected rejected) {
      onRejected.accept(rejected.error());
      return null;
    }

    private Void fail(EtcdError error) {
      responder.fail(error);
      return null;
    }
  }
}
