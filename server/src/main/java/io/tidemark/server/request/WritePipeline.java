package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.request.AdmissionValidator;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The steps of every write that a client asks for, whether directly or through a lock or an
 * election: whether the cluster is a standby, the storage quota, validation, authorization and the
 * proposal. Compare etcd's {@code processInternalRaftRequestOnce}.
 *
 * <p>The end of a call drops its command if that is still queued; afterwards it only discards the
 * result. Thread-safe; no method blocks.
 */
public record WritePipeline(
    LocalStore store,
    BackendQuota quota,
    AdmissionValidator validator,
    Authorizer authorizer,
    Proposals proposals) {
  /** Follows one write. */
  public interface Listener {
    /**
     * Called before each proposal of the command.
     *
     * @return receives the result if the call has ended by then; must not refer to the call
     */
    Consumer<ProposalResult> onProposing(AuthInfo user);

    /** Called at most once. A command that was refused before its proposal has not started. */
    void onResult(ProposalResult result);
  }

  /** Checks a command with the credentials of a call, and proposes it. */
  public void write(Command command, Responder call, Listener listener) {
    Consumer<EtcdError> refuse = error -> listener.onResult(new ProposalResult.NotStarted(error));
    if (store.standby().rejects(command.kind())) {
      refuse.accept(EtcdError.STANDBY);
      return;
    }
    boolean fits = quota.fits(command);
    if (!fits && quota.isAlarmActive()) {
      quota.reject(command, refuse);
      return;
    }
    EtcdError invalid = validate(command.toMessage());
    if (invalid != null) {
      refuse.accept(invalid);
      return;
    }
    RequiredPermission required = RequiredPermission.forCommand(command);
    if (!fits) {
      // Unlike in etcd, only a write that would be made can stop those of everyone else.
      authorizer.authorizeWriteThen(call, required, _ -> quota.reject(command, refuse), refuse);
      return;
    }
    authorizer.authorizeWriteThen(
        call,
        required,
        authorization ->
            propose(
                command.withUser(authorization.authInfo()),
                call,
                listener.onProposing(authorization.authInfo()),
                result -> {
                  if (authorizer.usedStaleAuthState(authorization, result)) {
                    write(command, call, listener);
                  } else {
                    listener.onResult(result);
                  }
                }),
        refuse);
  }

  /** Proposes the command of a login, which has no user to be checked yet. */
  void writeUnchecked(Command command, Responder call, Listener listener) {
    propose(command, call, listener.onProposing(AuthInfo.ANONYMOUS), listener::onResult);
  }

  private @Nullable EtcdError validate(InternalRaftRequest command) {
    return switch (command.getKindCase()) {
      case PUT -> validator.validatePut(command.getPut());
      case DELETE_RANGE -> validator.validateDeleteRange(command.getDeleteRange());
      case TXN -> validator.validateTxn(command.getTxn());
      case COMPACT -> validator.validateCompact(command.getCompact());
      default -> null;
    };
  }

  private void propose(
      Command command,
      Responder call,
      Consumer<ProposalResult> ifEnded,
      Consumer<ProposalResult> next) {
    if (!call.isDone()) {
      Executor eventLoop = CallAttributes.eventLoop(call.attributes());
      call.after(proposals.propose(command, call.flow(), eventLoop, call.scope()), next, ifEnded);
    }
  }
}
