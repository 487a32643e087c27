package io.tidemark.server.service.auth;

import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.statemachine.auth.AuthState;

/** Recognises tokens of one kind. Any thread; never blocks. */
interface TokenProvider {
  /** Whom the token stands for, or why it stands for nobody. */
  AuthenticationResult authenticate(String token, AuthState state);

  /** Whether the token may come from a login that this member has not applied yet. */
  boolean isAheadOfAppliedIndex(String token);
}
