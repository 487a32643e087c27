package io.tidemark.member.store;

import io.tidemark.api.logpb.InternalRaftRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs changes of users and roles with etcd's messages and field names. Never logs passwords,
 * hashes or tokens. Stateless.
 */
final class AuthChangeLogger {
  private static final Logger LOG = LoggerFactory.getLogger(AuthChangeLogger.class);

  private AuthChangeLogger() {}

  /** Logs a command that has succeeded, if it changed users or roles. */
  static void log(InternalRaftRequest m) {
    switch (m.getKindCase()) {
      case AUTH_ENABLE -> LOG.atInfo().log("enabled authentication");
      case AUTH_DISABLE -> LOG.atInfo().log("disabled authentication");
      case USER_ADD ->
          LOG.atInfo().addKeyValue("user-name", m.getUserAdd().getName()).log("added a user");
      case USER_DELETE ->
          LOG.atInfo().addKeyValue("user-name", m.getUserDelete().getName()).log("deleted a user");
      case USER_CHANGE_PASSWORD ->
          LOG.atInfo()
              .addKeyValue("user-name", m.getUserChangePassword().getName())
              .log("changed a password of a user");
      case USER_GRANT_ROLE ->
          LOG.atInfo()
              .addKeyValue("user-name", m.getUserGrantRole().getUser())
              .addKeyValue("added-role-name", m.getUserGrantRole().getRole())
              .log("granted a role to a user");
      case USER_REVOKE_ROLE ->
          LOG.atInfo()
              .addKeyValue("user-name", m.getUserRevokeRole().getName())
              .addKeyValue("revoked-role-name", m.getUserRevokeRole().getRole())
              .log("revoked a role from a user");
      case ROLE_ADD ->
          LOG.atInfo().addKeyValue("role-name", m.getRoleAdd().getName()).log("created a role");
      case ROLE_DELETE ->
          LOG.atInfo().addKeyValue("role-name", m.getRoleDelete().getRole()).log("deleted a role");
      case ROLE_GRANT_PERMISSION ->
          LOG.atInfo()
              .addKeyValue("user-name", m.getRoleGrantPermission().getName())
              .addKeyValue("permission-name", m.getRoleGrantPermission().getPerm().getPermType())
              .addKeyValue("key", m.getRoleGrantPermission().getPerm().getKey().toStringUtf8())
              .addKeyValue(
                  "range-end", m.getRoleGrantPermission().getPerm().getRangeEnd().toStringUtf8())
              .log("granted/updated a permission to a user");
      case ROLE_REVOKE_PERMISSION ->
          LOG.atInfo()
              .addKeyValue("role-name", m.getRoleRevokePermission().getRole())
              .addKeyValue("key", m.getRoleRevokePermission().getKey().toStringUtf8())
              .addKeyValue("range-end", m.getRoleRevokePermission().getRangeEnd().toStringUtf8())
              .log("revoked a permission on range");
      default -> {}
    }
  }
}
