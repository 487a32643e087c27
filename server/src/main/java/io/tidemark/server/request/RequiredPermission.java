package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.apply.CommandAuthorizer;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import org.jspecify.annotations.Nullable;

/** What a call needs. */
@FunctionalInterface
public interface RequiredPermission {
  /** Only sound credentials, or none. */
  RequiredPermission NONE = permissionChecker -> null;

  /** To be some user. */
  RequiredPermission AUTHENTICATED = PermissionChecker::checkAuthenticated;

  /** The root role. */
  RequiredPermission ADMIN = PermissionChecker::checkAdmin;

  /** To have this done. The log asks for the same again. */
  static RequiredPermission forCommand(Command command) {
    return permissionChecker ->
        command.accept(new CommandAuthorizer(permissionChecker)).orElse(null);
  }

  /** Why the caller doesn't have it, or null. */
  @Nullable EtcdError check(PermissionChecker permissionChecker);
}
