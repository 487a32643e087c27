package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.command.Command;
import org.jspecify.annotations.Nullable;

/**
 * What the guard said about a call.
 *
 * @param state the users and roles it looked at
 * @param rejection why the call may not go on, or null
 */
public record AuthorizationResult(
    AuthState state, AuthInfo authInfo, @Nullable EtcdError rejection) {

  /** The command as the caller's, whose rights the log looks at again. */
  public Command withAuthInfo(Command command) {
    return authInfo.isAnonymous() ? command : new Command.Authenticated(authInfo, command);
  }
}
