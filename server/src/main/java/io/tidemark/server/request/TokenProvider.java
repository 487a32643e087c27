package io.tidemark.server.request;

import io.tidemark.statemachine.auth.AuthState;

/** Validates tokens of one type. Implementations are thread-safe and never block. */
public interface TokenProvider {
  /** Returns the token's user, or the reason why the token is invalid. */
  AuthenticationResult authenticate(String token, AuthState state);

  /**
   * Returns whether the token may have been issued by a Raft entry that this member has not applied
   * yet.
   */
  default boolean isAheadOfAppliedIndex(String token) {
    return false;
  }
}
