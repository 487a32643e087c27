package io.tidemark.server.request;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.statemachine.auth.AuthState;

/**
 * Identifies the user of a call from its credentials. Implementations are thread-safe and never
 * block.
 */
public interface Authenticator {
  /**
   * Authenticates a call against the given users and roles.
   *
   * @param headers the call's metadata
   * @param attributes the attributes of the call's connection
   */
  AuthenticationResult authenticate(Metadata headers, Attributes attributes, AuthState state);

  /**
   * Returns only the headers that the other methods read. Long-lived streams retain this copy,
   * because the client controls the size of the full metadata.
   */
  Metadata extractCredentials(Metadata headers);

  /** Returns whether the call carries a token, valid or not. */
  boolean hasToken(Metadata headers);

  /**
   * Returns whether the token was issued at a Raft index that this member may not have applied yet.
   * Such a token must be checked after a read barrier (ReadIndex).
   */
  boolean isAheadOfAppliedIndex(Metadata headers);
}
