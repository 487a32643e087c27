package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.apply.CommandAuthorizer;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import org.jspecify.annotations.Nullable;

/** The permission that a call requires. */
@FunctionalInterface
public interface RequiredPermission {
  /** Allows any call whose credentials are valid or absent. */
  RequiredPermission NONE = permissionChecker -> null;

  /** Requires an authenticated user. */
  RequiredPermission AUTHENTICATED = PermissionChecker::checkAuthenticated;

  /** Requires the root role. */
  RequiredPermission ADMIN = PermissionChecker::checkAdmin;

  /** Returns the permission to execute a command. The state machine repeats the check on apply. */
  static RequiredPermission forCommand(Command command) {
    return permissionChecker -> CommandAuthorizer.check(command, permissionChecker);
  }

  /** Returns the reason to reject the call, or null if the user has the permission. */
  @Nullable EtcdError check(PermissionChecker permissionChecker);
}
