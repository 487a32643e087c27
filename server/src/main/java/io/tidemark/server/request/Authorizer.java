package io.tidemark.server.request;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.readindex.ReadBarrierResult;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Decides whether a call may go on: first its credentials, then its right.
 *
 * <p>Reads are decided here, together with their view of the data ({@link ReadHandler#view}).
 * Writes are decided again where they stand in the log. Any thread; nothing blocks.
 */
public final class Authorizer {
  private final RequireLeaderCheck gate;
  private final AuthStore authority;
  private final Authenticator identities;
  private final Replica replica;

  public Authorizer(RequireLeaderCheck gate, Authenticator identities, Replica replica) {
    this.gate = gate;
    this.authority = replica.authority();
    this.identities = identities;
    this.replica = replica;
  }

  /** What is asked before anything else. */
  public RequireLeaderCheck gate() {
    return gate;
  }

  /** Users and roles as they are now. */
  public AuthState state() {
    return authority.state();
  }

  /** Whether a call must wait for a read barrier before it can be decided about. */
  public boolean needsBarrier(Metadata headers) {
    return authority.state().isEnabled() && identities.isAhead(headers);
  }

  /**
   * Whether the call has a token although authentication is disabled here. Either the token is
   * stale, or this member has yet to apply AuthEnable: a watch that it admitted as anonymous would
   * then be cancelled a moment later.
   */
  public boolean mayLagBehindAuthEnable(Metadata headers) {
    return !authority.state().isEnabled() && identities.hasToken(headers);
  }

  /** What a call that stays open keeps of its headers, to be asked about again and again. */
  public Metadata credentials(Metadata headers) {
    return identities.credentials(headers);
  }

  /** Decides under the newest state. */
  public AuthorizationResult admit(
      Metadata headers, Attributes attributes, RequiredPermission right) {
    return admit(headers, attributes, right, LeaseKeyLookup.NONE);
  }

  /** As above, for a right that is a question of leases. */
  public AuthorizationResult admit(
      Metadata headers, Attributes attributes, RequiredPermission right, LeaseKeyLookup attached) {
    AuthState state = authority.state();
    if (!state.isEnabled()) {
      return new AuthorizationResult(state, AuthInfo.ANONYMOUS, null);
    }
    AuthenticationResult identity = identities.of(headers, attributes, state);
    EtcdError refusal = identity.refusal();
    if (refusal == null) {
      refusal = right.missing(new PermissionChecker(state, identity.caller(), attached));
    }
    return new AuthorizationResult(state, identity.caller(), refusal);
  }

  /** As above, for a call with one request. */
  public AuthorizationResult admit(Responder reply, RequiredPermission right) {
    return admit(reply.headers(), reply.attributes(), right);
  }

  /**
   * Whether the log refused a command only because this member hadn't heard that authentication is
   * on when it admitted the caller, and so didn't ask who he is. Nothing was done: he can be
   * admitted again.
   */
  public boolean wasOutdated(AuthorizationResult admission, EtcdError refusal) {
    return refusal == EtcdError.USER_EMPTY
        && !admission.state().isEnabled()
        && authority.state().isEnabled();
  }

  /** Goes on if the caller has the right, else fails the call. */
  public void pass(Responder reply, RequiredPermission right, Consumer<AuthorizationResult> next) {
    if (needsBarrier(reply.headers())) {
      behindBarrier(reply, () -> decide(reply, right, next));
    } else {
      decide(reply, right, next);
    }
  }

  /**
   * As {@link #pass}, for a write. This member may not have heard yet of a right that was given
   * through another one, so it refuses only behind a barrier.
   */
  public void passWrite(
      Responder reply, RequiredPermission right, Consumer<AuthorizationResult> next) {
    AuthorizationResult admission = admit(reply, right);
    if (admission.refusal() == null) {
      next.accept(admission);
    } else {
      behindBarrier(reply, () -> decide(reply, right, next));
    }
  }

  private void decide(
      Responder reply, RequiredPermission right, Consumer<AuthorizationResult> next) {
    AuthorizationResult admission = admit(reply, right);
    if (admission.refusal() != null) {
      reply.fail(admission.refusal());
    } else {
      next.accept(admission);
    }
  }

  /** Goes on once this member knows what all acknowledged writes did, else fails the call. */
  public void behindBarrier(Responder reply, Runnable action) {
    reply.faultOn(barrier().thenAccept(failure -> failure.ifPresentOrElse(reply::fail, action)));
  }

  /** Empty once this member's data is fresh enough, else why that couldn't be found out. */
  public CompletableFuture<Optional<EtcdError>> barrier() {
    return replica.readBarrier().thenApply(result -> result.accept(FAILURE));
  }

  private static final ReadBarrierResult.Visitor<Optional<EtcdError>> FAILURE =
      new ReadBarrierResult.Visitor<>() {
        @Override
        public Optional<EtcdError> passed(ReadBarrierResult.Passed passed) {
          return Optional.empty();
        }

        @Override
        public Optional<EtcdError> failed(ReadBarrierResult.Failed failed) {
          return Optional.of(failed.error());
        }
      };
}
