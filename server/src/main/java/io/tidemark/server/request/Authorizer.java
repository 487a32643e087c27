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
 * <p>Reads are decided here, together with their view of the data ({@link
 * ReadHandler#openViewOrFail}). Writes are decided again where they stand in the log. Any thread;
 * nothing blocks.
 */
public final class Authorizer {
  private final RequireLeaderCheck requireLeaderCheck;
  private final AuthStore authStore;
  private final Authenticator authenticator;
  private final Replica replica;

  public Authorizer(
      RequireLeaderCheck requireLeaderCheck, Authenticator authenticator, Replica replica) {
    this.requireLeaderCheck = requireLeaderCheck;
    this.authStore = replica.authStore();
    this.authenticator = authenticator;
    this.replica = replica;
  }

  /** What is asked before anything else. */
  public RequireLeaderCheck requireLeader() {
    return requireLeaderCheck;
  }

  /** Users and roles as they are now. */
  public AuthState authState() {
    return authStore.state();
  }

  /** Whether a call must wait for a read barrier before it can be decided about. */
  public boolean needsReadBarrier(Metadata headers) {
    return authStore.state().isEnabled() && authenticator.isAheadOfAppliedIndex(headers);
  }

  /**
   * Whether the call has a token although authentication is disabled here. Either the token is
   * stale, or this member has yet to apply AuthEnable: a watch that it admitted as anonymous would
   * then be cancelled a moment later.
   */
  public boolean mayLagBehindAuthEnable(Metadata headers) {
    return !authStore.state().isEnabled() && authenticator.hasToken(headers);
  }

  /** What a call that stays open keeps of its headers, to be asked about again and again. */
  public Metadata credentials(Metadata headers) {
    return authenticator.extractCredentials(headers);
  }

  /** Decides under the newest state. */
  public AuthorizationResult authorize(
      Metadata headers, Attributes attributes, RequiredPermission required) {
    return authorize(headers, attributes, required, LeaseKeyLookup.NONE);
  }

  /** As above, for a right that is a question of leases. */
  public AuthorizationResult authorize(
      Metadata headers,
      Attributes attributes,
      RequiredPermission required,
      LeaseKeyLookup attachedKeys) {
    AuthState state = authStore.state();
    if (!state.isEnabled()) {
      return new AuthorizationResult(state, AuthInfo.ANONYMOUS, null);
    }
    AuthenticationResult authenticationResult =
        authenticator.authenticate(headers, attributes, state);
    EtcdError rejection = authenticationResult.rejection();
    if (rejection == null) {
      rejection =
          required.check(
              new PermissionChecker(state, authenticationResult.authInfo(), attachedKeys));
    }
    return new AuthorizationResult(state, authenticationResult.authInfo(), rejection);
  }

  /** As above, for a call with one request. */
  public AuthorizationResult authorize(Responder responder, RequiredPermission required) {
    return authorize(responder.headers(), responder.attributes(), required);
  }

  /**
   * Whether the log refused a command only because this member hadn't heard that authentication is
   * on when it admitted the caller, and so didn't ask who he is. Nothing was done: he can be
   * admitted again.
   */
  public boolean usedStaleAuthState(AuthorizationResult authorization, EtcdError rejection) {
    return rejection == EtcdError.USER_EMPTY
        && !authorization.state().isEnabled()
        && authStore.state().isEnabled();
  }

  /** Goes on if the caller has the right, else fails the call. */
  public void authorizeThen(
      Responder responder, RequiredPermission required, Consumer<AuthorizationResult> next) {
    if (needsReadBarrier(responder.headers())) {
      afterReadBarrier(responder, () -> authorizeOrFail(responder, required, next));
    } else {
      authorizeOrFail(responder, required, next);
    }
  }

  /**
   * As {@link #authorizeThen}, for a write. This member may not have heard yet of a right that was
   * given through another one, so it refuses only behind a barrier.
   */
  public void authorizeWriteThen(
      Responder responder, RequiredPermission required, Consumer<AuthorizationResult> next) {
    AuthorizationResult authorization = authorize(responder, required);
    if (authorization.rejection() == null) {
      next.accept(authorization);
    } else {
      afterReadBarrier(responder, () -> authorizeOrFail(responder, required, next));
    }
  }

  private void authorizeOrFail(
      Responder responder, RequiredPermission required, Consumer<AuthorizationResult> next) {
    AuthorizationResult authorization = authorize(responder, required);
    if (authorization.rejection() != null) {
      responder.fail(authorization.rejection());
    } else {
      next.accept(authorization);
    }
  }

  /** Goes on once this member knows what all acknowledged writes did, else fails the call. */
  public void afterReadBarrier(Responder responder, Runnable action) {
    responder.failOnException(
        readBarrier().thenAccept(failure -> failure.ifPresentOrElse(responder::fail, action)));
  }

  /** Empty once this member's data is fresh enough, else why that couldn't be found out. */
  public CompletableFuture<Optional<EtcdError>> readBarrier() {
    return replica.readBarrier().thenApply(result -> result.accept(TO_ERROR));
  }

  private static final ReadBarrierResult.Visitor<Optional<EtcdError>> TO_ERROR =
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
