package io.tidemark.member.store;

import io.tidemark.statemachine.auth.AuthChange;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs changes of users and roles with etcd's messages and field names. Never logs passwords,
 * hashes or tokens. Stateless.
 */
final class AuthChangeLogger implements AuthChange.Visitor<Void> {
  private static final Logger LOG = LoggerFactory.getLogger(AuthChangeLogger.class);

  private AuthChangeLogger() {}

  static void log(AuthChange change) {
    var unused = change.accept(new AuthChangeLogger());
  }

  @Override
  public Void enable(AuthChange.Enable change) {
    LOG.atInfo().log("enabled authentication");
    return null;
  }

  @Override
  public Void disable(AuthChange.Disable change) {
    LOG.atInfo().log("disabled authentication");
    return null;
  }

  @Override
  public Void userAdd(AuthChange.UserAdd change) {
    LOG.atInfo().addKeyValue("user-name", change.request().getName()).log("added a user");
    return null;
  }

  @Override
  public Void userDelete(AuthChange.UserDelete change) {
    LOG.atInfo().addKeyValue("user-name", change.request().getName()).log("deleted a user");
    return null;
  }

  @Override
  public Void userChangePassword(AuthChange.UserChangePassword change) {
    LOG.atInfo()
        .addKeyValue("user-name", change.request().getName())
        .log("changed a password of a user");
    return null;
  }

  @Override
  public Void userGrantRole(AuthChange.UserGrantRole change) {
    LOG.atInfo()
        .addKeyValue("user-name", change.request().getUser())
        .addKeyValue("added-role-name", change.request().getRole())
        .log("granted a role to a user");
    return null;
  }

  @Override
  public Void userRevokeRole(AuthChange.UserRevokeRole change) {
    LOG.atInfo()
        .addKeyValue("user-name", change.request().getName())
        .addKeyValue("revoked-role-name", change.request().getRole())
        .log("revoked a role from a user");
    return null;
  }

  @Override
  public Void roleAdd(AuthChange.RoleAdd change) {
    LOG.atInfo().addKeyValue("role-name", change.request().getName()).log("created a role");
    return null;
  }

  @Override
  public Void roleDelete(AuthChange.RoleDelete change) {
    LOG.atInfo().addKeyValue("role-name", change.request().getRole()).log("deleted a role");
    return null;
  }

  @Override
  public Void roleGrantPermission(AuthChange.RoleGrantPermission change) {
    LOG.atInfo()
        .addKeyValue("user-name", change.request().getName())
        .addKeyValue("permission-name", change.request().getPerm().getPermType())
        .addKeyValue("key", change.request().getPerm().getKey().toStringUtf8())
        .addKeyValue("range-end", change.request().getPerm().getRangeEnd().toStringUtf8())
        .log("granted/updated a permission to a user");
    return null;
  }

  @Override
  public Void roleRevokePermission(AuthChange.RoleRevokePermission change) {
    LOG.atInfo()
        .addKeyValue("role-name", change.request().getRole())
        .addKeyValue("key", change.request().getKey().toStringUtf8())
        .addKeyValue("range-end", change.request().getRangeEnd().toStringUtf8())
        .log("revoked a permission on range");
    return null;
  }

  @Override
  public Void issueToken(AuthChange.IssueToken change) {
    return null;
  }
}
