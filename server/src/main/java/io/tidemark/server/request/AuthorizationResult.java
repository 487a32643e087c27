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
 * @param refusal why the call may not go on, or null
 */
public record AuthorizationResult(AuthState state, AuthInfo caller, @Nullable EtcdError refusal) {

  /** The command as the caller's, whose rights the log looks at again. */
  public Command onBehalf(Command command) {
    return caller.isAnonymous() ? command : new Command.Authenticated(caller, command);
  }
}
