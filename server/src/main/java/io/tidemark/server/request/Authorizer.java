package io.tidemark.server.request;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.CommandResult;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Authenticates a call and then checks its permissions.
 *
 * <p>Reads are authorized only here, against the users and roles of the store snapshot that they
 * read ({@link ViewAuthorizer}). Writes are authorized again when they are applied. Thread-safe; no
 * method blocks.
 */
public final class Authorizer {
  private final AuthStore authStore;
  private final Authenticator authenticator;
  private final LinearizableReads reads;

  public Authorizer(Authenticator authenticator, AuthStore authStore, LinearizableReads reads) {
    this.authStore = authStore;
    this.authenticator = authenticator;
    this.reads = reads;
  }

  /** Returns the current users and roles. */
  public AuthState authState() {
    return authStore.state();
  }

  /**
   * Returns whether the call's token may come from a Raft entry that this member has not applied
   * yet, so that it can be checked only after a read barrier (ReadIndex).
   */
  public boolean needsReadBarrier(Metadata headers) {
    return authStore.state().isEnabled() && authenticator.isAheadOfAppliedIndex(headers);
  }

  /**
   * Returns whether the call has a token although authentication is disabled on this member. Either
   * the token is stale, or this member has yet to apply AuthEnable. In the second case, a watch
   * that is admitted as anonymous would be cancelled a moment later.
   */
  public boolean mayLagBehindAuthEnable(Metadata headers) {
    return !authStore.state().isEnabled() && authenticator.hasToken(headers);
  }

  /**
   * Returns the subset of the headers that a long-lived stream retains for repeated authorization.
   */
  public Metadata credentials(Metadata headers) {
    return authenticator.extractCredentials(headers);
  }

  /** Authorizes a call against the current auth state. */
  public AuthorizationResult authorize(
      Metadata headers, Attributes attributes, RequiredPermission required) {
    return authorize(headers, attributes, required, LeaseKeyLookup.NONE);
  }

  /** Authorizes a call whose required permission depends on the keys attached to a lease. */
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

  /** Authorizes a unary call against the current auth state. */
  public AuthorizationResult authorize(Responder responder, RequiredPermission required) {
    AuthorizationResult result = authorize(responder.headers(), responder.attributes(), required);
    responder.recordUser(result.authInfo().user());
    return result;
  }

  /**
   * Returns whether a command was rejected on apply only because this member admitted it as
   * anonymous before applying AuthEnable. The command had no effect, so it can be authorized and
   * proposed again.
   */
  boolean usedStaleAuthState(AuthorizationResult authorization, ProposalResult result) {
    return result instanceof ProposalResult.Applied(CommandResult.Rejected(EtcdError error), _)
        && error == EtcdError.USER_EMPTY
        && !authorization.state().isEnabled()
        && authStore.state().isEnabled();
  }

  /** Runs {@code next} if the user has the required permission, and fails the call otherwise. */
  public void authorizeThen(
      Responder responder, RequiredPermission required, Consumer<AuthorizationResult> next) {
    if (needsReadBarrier(responder.headers())) {
      afterReadBarrier(responder, () -> authorizeNow(responder, required, next, responder::fail));
    } else {
      authorizeNow(responder, required, next, responder::fail);
    }
  }

  /**
   * Like {@link #authorizeThen}, but for writes. This member may not have applied a permission that
   * was granted through another member, so it rejects a call only after a read barrier.
   */
  public void authorizeWriteThen(
      Responder responder,
      RequiredPermission required,
      Consumer<AuthorizationResult> next,
      Consumer<EtcdError> onRejected) {
    AuthorizationResult authorization = authorize(responder, required);
    if (authorization.rejection() == null) {
      next.accept(authorization);
    } else {
      responder.after(
          readBarrier(),
          failure ->
              failure.ifPresentOrElse(
                  onRejected, () -> authorizeNow(responder, required, next, onRejected)));
    }
  }

  private void authorizeNow(
      Responder responder,
      RequiredPermission required,
      Consumer<AuthorizationResult> next,
      Consumer<EtcdError> onRejected) {
    AuthorizationResult authorization = authorize(responder, required);
    if (authorization.rejection() != null) {
      onRejected.accept(authorization.rejection());
    } else {
      next.accept(authorization);
    }
  }

  /**
   * Runs {@code action} once this member has applied all acknowledged writes. Fails the call if the
   * read barrier fails.
   */
  public void afterReadBarrier(Responder responder, Runnable action) {
    responder.after(readBarrier(), failure -> failure.ifPresentOrElse(responder::fail, action));
  }

  /**
   * Starts a read barrier (ReadIndex).
   *
   * @return a future that yields empty once this member has applied all acknowledged writes, or the
   *     error if the barrier fails
   */
  public CompletableFuture<Optional<EtcdError>> readBarrier() {
    return readBarrier(1);
  }

  /** Like {@link #readBarrier()}, for a number of reads that share the barrier. */
  CompletableFuture<Optional<EtcdError>> readBarrier(int count) {
    return reads
        .readBarrier(count)
        .thenApply(result ->
            switch (result) {
              case ReadBarrierResult.Passed _ -> Optional.empty();
              case ReadBarrierResult.Failed(EtcdError error) -> Optional.of(error);
            });
  }
}
