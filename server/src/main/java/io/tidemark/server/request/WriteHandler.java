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
  private final Authorizer guard;
  private final ResponseHeaders headers;

  public WriteHandler(Replica replica, Authorizer guard, ResponseHeaders headers) {
    this.replica = replica;
    this.guard = guard;
    this.headers = headers;
  }

  /** Answers with the command's own response. Does not block. */
  public void propose(Command command, Responder reply) {
    run(command, reply, response -> reply.send(headers.complete(response)));
  }

  /** As above, with the command's own response changed into the call's. */
  public void propose(Command command, Responder reply, UnaryOperator<ByteString> change) {
    run(command, reply, own -> reply.send(headers.complete(change.apply(own))));
  }

  /** As {@link #propose}, but answers only when this member's disk is rid of what was compacted. */
  public void compactPhysically(CompactionRequest request, Responder reply) {
    run(
        new Command.Compact(request),
        reply,
        response ->
            reply.faultOn(
                replica
                    .physicalCompaction(request.getRevision())
                    .thenRun(() -> reply.send(headers.complete(response)))));
  }

  /**
   * As {@link #propose}, once the leader permits it, but answers only when the change is in force:
   * who is told that a member was removed may stop it.
   */
  public void changeMembers(MemberChange change, Responder reply) {
    reply.faultOn(
        replica
            .permit(change)
            .thenAccept(
                refusal ->
                    refusal.ifPresentOrElse(
                        reply::fail,
                        () ->
                            run(
                                new Command.ChangeMembers(change),
                                reply,
                                response -> whenInForce(change, response, reply)))));
  }

  private void whenInForce(MemberChange change, ByteString response, Responder reply) {
    reply.faultOn(
        replica
            .inForce(change)
            .thenAccept(
                well -> {
                  if (well) {
                    reply.send(headers.complete(response));
                  } else {
                    reply.fail(EtcdError.TIMEOUT);
                  }
                }));
  }

  private void run(Command command, Responder reply, Consumer<ByteString> onDone) {
    guard.passWrite(
        reply,
        RequiredPermission.to(command),
        admission ->
            send(
                admission.onBehalf(command),
                reply,
                onDone,
                refusal -> {
                  if (guard.wasOutdated(admission, refusal)) {
                    run(command, reply, onDone);
                  } else {
                    reply.fail(refusal);
                  }
                }));
  }

  /**
   * Proposes what needs no right, and answers with its own response.
   *
   * @param onRejected told when the log refuses it
   */
  public void proposeFreely(Command command, Responder reply, Consumer<EtcdError> onRejected) {
    send(command, reply, response -> reply.send(headers.complete(response)), onRejected);
  }

  private void send(
      Command command,
      Responder reply,
      Consumer<ByteString> onDone,
      Consumer<EtcdError> onRejected) {
    if (reply.isOver()) {
      return;
    }
    reply.enter(CallStage.LOG);
    reply.faultOn(
        replica
            .propose(command, CallAttributes.of(reply.attributes()))
            .thenAccept(result -> result.accept(new ResultHandler(reply, onDone, onRejected))));
  }

  private record ResultHandler(
      Responder reply, Consumer<ByteString> onDone, Consumer<EtcdError> onRejected)
      implements ProposalResult.Visitor<Void>, CommandResult.Visitor<Void> {
    @Override
    public Void applied(ProposalResult.Applied applied) {
      reply.applied(applied.timestamps());
      return applied.commandResult().accept(this);
    }

    @Override
    public Void notStarted(ProposalResult.NotStarted notStarted) {
      return failed(notStarted.error());
    }

    @Override
    public Void unknown(ProposalResult.Unknown unknown) {
      return failed(unknown.error());
    }

    @Override
    public Void success(CommandResult.Success done) {
      onDone.accept(done.response());
      return null;
    }

    @Override
    public Void rejected(CommandResult.Rejected rejected) {
      onRejected.accept(rejected.error());
      return null;
    }

    private Void failed(EtcdError error) {
      reply.fail(error);
      return null;
    }
  }
}
