package io.tidemark.server.request;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.flow.Priority;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.statemachine.auth.AuthState;

/**
 * Classifies calls by their credentials. With authentication enabled, each user is one client, and
 * high priority needs the root role. All calls without a user are together one client of low
 * priority. Otherwise each connection is one client, and gets the priority that it requests.
 *
 * <p>A call that requests more than it may have is served at the highest priority that it may have,
 * and not rejected, so that enabling authentication breaks no client. Thread-safe.
 */
public record UserClassifier(Authorizer authorizer, ClientRegistry clients)
    implements CallClassifier {

  @Override
  public Classification classify(Metadata headers, Attributes attributes, ClientOptions requested) {
    AuthorizationResult caller = authorizer.authorize(headers, attributes, RequiredPermission.NONE);
    AuthState state = caller.state();
    String user = caller.authInfo().user();
    if (state.isEnabled() && state.user(user) == null) {
      return new Classification(clients.anonymous(), () -> requested.atMost(Priority.LOW));
    }
    ClientAccount client =
        state.isEnabled()
            ? clients.user(user, name -> state.user(name) != null)
            : CallAttributes.connectionAccount(attributes);
    return new Classification(client, () -> requested.atMost(highestPriority(user)));
  }

  /** Uses the current roles, because a watch stream can outlive those that it started with. */
  private Priority highestPriority(String user) {
    AuthState state = authorizer.authState();
    return !state.isEnabled() || state.hasRole(user, AuthState.ROOT)
        ? Priority.HIGH
        : Priority.NORMAL;
  }
}
