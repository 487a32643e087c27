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
import io.tidemark.statemachine.cluster.PolicyTable;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Classifies calls by their credentials and the policy table. With authentication enabled, each
 * user is one client, and a call can lower the priority that the policies give it but not raise it.
 * All calls without a user are together one client of low priority. Otherwise each connection is
 * one client, and gets the priority that it requests. Thread-safe.
 */
public record PolicyClassifier(
    Authorizer authorizer, Supplier<PolicyTable> policies, ClientRegistry clients)
    implements CallClassifier {

  @Override
  public Classification classify(Metadata headers, Attributes attributes, ClientOptions requested) {
    AuthorizationResult caller = authorizer.authorize(headers, attributes, RequiredPermission.NONE);
    AuthState state = caller.state();
    String user = caller.authInfo().user();
    boolean anonymous = state.isEnabled() && state.user(user) == null;
    ClientAccount client = CallAttributes.connectionAccount(attributes);
    if (state.isEnabled()) {
      client =
          anonymous ? clients.anonymous() : clients.user(user, name -> state.user(name) != null);
    }
    boolean authEnabled = state.isEnabled();
    Supplier<Optional<String>> certificate = () -> CallAttributes.commonName(attributes);
    return new Classification(
        client,
        range ->
            resolve(
                requested,
                anonymous ? Priority.LOW : policies.get().priority(user, certificate, range.key()),
                authEnabled));
  }

  private static ClientOptions resolve(
      ClientOptions requested, Priority granted, boolean authEnabled) {
    Priority priority = Objects.requireNonNullElse(requested.priority(), granted);
    return new ClientOptions(
        authEnabled ? priority.atMost(granted) : priority,
        requested.coalesce(),
        requested.keysOnly());
  }
}
