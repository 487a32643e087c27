package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.lease.LeaseReader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes reads with the permissions of the very state that they read. Thread-safe; may block.
 */
record ViewAuthorizer(LocalStore store, Authorizer authorizer) {
  /**
   * How long a read retries to get a store snapshot and permissions from the same applied state.
   * They differ only briefly, while a change to users or roles is being applied.
   */
  private static final long CONSISTENT_AUTH_TIMEOUT_NANOS = 200_000_000;

  /** Returns the views of the latest applied state, for a call that needs a permission. */
  ReadCall.Views views(RequiredPermission required, Responder responder) {
    return action -> {
      try (ReadView view = open(required, responder, responder::fail)) {
        if (view != null) {
          action.accept(view);
        }
      }
    };
  }

  /** Returns a view that the caller must close, or reports a rejection and returns null. */
  @Nullable ReadView open(
      RequiredPermission required, Responder responder, Consumer<EtcdError> onRejected) {
    long startNanos = System.nanoTime();
    do {
      AuthState before = authorizer.authState();
      // A read that any user may make, such as the list of members, reads no key.
      ReadView view =
          required.equals(RequiredPermission.AUTHENTICATED) ? store.view() : store.completeView();
      if (view == null) {
        onRejected.accept(EtcdError.STANDBY_LOADING);
        return null;
      }
      AuthorizationResult authorization = authorize(required, responder, view);
      boolean consistent = isConsistent(authorization, before, view);
      EtcdError rejection = authorization.rejection();
      if (consistent && rejection == null) {
        return view;
      }
      view.close();
      if (consistent && rejection != null) {
        onRejected.accept(rejection);
        return null;
      }
      Thread.yield();
    } while (System.nanoTime() - startNanos < CONSISTENT_AUTH_TIMEOUT_NANOS);
    onRejected.accept(EtcdError.AUTH_OLD_REVISION);
    return null;
  }

  AuthorizationResult authorize(RequiredPermission required, Responder responder, ReadView view) {
    return authorizer.authorize(
        responder.headers(), responder.attributes(), required, LeaseReader.keyLookup(view));
  }

  /**
   * Returns whether the permissions and the data come from the same applied state.
   *
   * @param before the users and roles from just before the view was opened
   */
  static boolean isConsistent(AuthorizationResult authorization, AuthState before, ReadView view) {
    return authorization.state() == before && view.applied().index() >= before.index();
  }
}
