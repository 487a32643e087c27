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
  RequiredPermission NONE = permissions -> null;

  /** To be some user. */
  RequiredPermission KNOWN = PermissionChecker::checkAuthenticated;

  /** The root role. */
  RequiredPermission ADMIN = PermissionChecker::checkAdmin;

  /** To have this done. The log asks for the same again. */
  static RequiredPermission to(Command command) {
    return permissions -> command.accept(new CommandAuthorizer(permissions)).orElse(null);
  }

  /** Why the caller doesn't have it, or null. */
  @Nullable EtcdError missing(PermissionChecker permissions);
}
