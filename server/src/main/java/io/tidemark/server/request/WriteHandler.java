package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.member.MemberChange;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Proposes commands and reports what became of them. A cancelled call or a passed deadline only
 * drops the answer: a command that was proposed is never taken back half-way.
 */
public final class WriteHandler {
  private final Replica replica;
  private final Authorizer authorizer;
  private final ResponseHeaders responseHeaders;

  public WriteHandler(Replica replica, Authorizer authorizer, ResponseHeaders responseHeaders) {
    this.replica = replica;
    this.authorizer = authorizer;
    this.responseHeaders = responseHeaders;
  }

  /** Answers with the command's own response. Does not block. */
  public void propose(Command command, Responder responder) {
    authorizeAndPropose(
        command,
        responder,
        response -> responder.sendAndClose(responseHeaders.withHeader(response)));
  }

  /** As above, with the command's own response changed into the call's. */
  public void propose(Command command, Responder responder, UnaryOperator<ByteString> mapResponse) {
    authorizeAndPropose(
        command,
        responder,
        response ->
            responder.sendAndClose(responseHeaders.withHeader(mapResponse.apply(response))));
  }

  /** As {@link #propose}, but answers only when this member's disk is rid of what was compacted. */
  public void compactPhysically(CompactionRequest request, Responder responder) {
    authorizeAndPropose(
        new Command.Compact(request),
        responder,
        response ->
            responder.failOnException(
                replica
                    .physicalCompaction(request.getRevision())
                    .thenRun(() -> responder.sendAndClose(responseHeaders.withHeader(response)))));
  }

  /**
   * As {@link #propose}, once the leader permits it, but answers only when the change is in force:
   * who is told that a member was removed may stop it.
   */
  public void changeMembers(MemberChange change, Responder responder) {
    responder.failOnException(
        replica
            .validateMemberChange(change)
            .thenAccept(
                rejection ->
                    rejection.ifPresentOrElse(
                        responder::fail,
                        () ->
                            authorizeAndPropose(
                                new Command.ChangeMembers(change),
                                responder,
                                response -> respondWhenEffective(change, response, responder)))));
  }

  private void respondWhenEffective(MemberChange change, ByteString response, Responder responder) {
    responder.failOnException(
        replica
            .awaitMemberChange(change)
            .thenAccept(
                effective -> {
                  if (effective) {
                    responder.sendAndClose(responseHeaders.withHeader(response));
                  } else {
                    responder.fail(EtcdError.TIMEOUT);
                  }
                }));
  }

  private void authorizeAndPropose(
      Command command, Responder responder, Consumer<ByteString> onSuccess) {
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
   * Proposes what needs no right, and answers with its own response.
   *
   * @param onRejected told when the log refuses it
   */
  public void proposeWithoutAuthorization(
      Command command, Responder responder, Consumer<EtcdError> onRejected) {
    submit(
        command,
        responder,
        response -> responder.sendAndClose(responseHeaders.withHeader(response)),
        onRejected);
  }

  private void submit(
      Command command,
      Responder responder,
      Consumer<ByteString> onSuccess,
      Consumer<EtcdError> onRejected) {
    if (responder.isDone()) {
      return;
    }
    responder.enterStage(CallStage.LOG);
    responder.failOnException(
        replica
            .propose(command, CallAttributes.eventLoop(responder.attributes()))
            .thenAccept(
                result -> result.accept(new ResultHandler(responder, onSuccess, onRejected))));
  }

  private record ResultHandler(
      Responder responder, Consumer<ByteString> onSuccess, Consumer<EtcdError> onRejected)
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
      onSuccess.accept(success.response());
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
