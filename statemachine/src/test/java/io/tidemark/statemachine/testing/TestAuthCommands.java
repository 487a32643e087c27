package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.UserAddOptions;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.logpb.IssueTokenRequest;
import io.tidemark.statemachine.command.Command;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Factory methods for auth commands in tests. */
public final class TestAuthCommands {
  private TestAuthCommands() {}

  public static Command enable() {
    return Command.of(m -> m.setAuthEnable(AuthEnableRequest.getDefaultInstance()));
  }

  public static Command disable() {
    return Command.of(m -> m.setAuthDisable(AuthDisableRequest.getDefaultInstance()));
  }

  /** Returns a command that adds a user, with {@code hash} as a fake password hash. */
  public static Command userAdd(String name, String hash) {
    return Command.of(m ->
        m.setUserAdd(
            AuthUserAddRequest.newBuilder().setName(name).setHashedPassword(base64(hash)).build()));
  }

  public static Command userWithoutPassword(String name) {
    return Command.of(m ->
        m.setUserAdd(
            AuthUserAddRequest.newBuilder()
                .setName(name)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build()));
  }

  public static Command userDelete(String name) {
    return Command.of(
        m -> m.setUserDelete(AuthUserDeleteRequest.newBuilder().setName(name).build()));
  }

  public static Command changePassword(String name, String hash) {
    return Command.of(m ->
        m.setUserChangePassword(
            AuthUserChangePasswordRequest.newBuilder()
                .setName(name)
                .setHashedPassword(base64(hash))
                .build()));
  }

  public static Command grantRole(String user, String role) {
    return Command.of(m ->
        m.setUserGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build()));
  }

  public static Command revokeRole(String user, String role) {
    return Command.of(m ->
        m.setUserRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build()));
  }

  public static Command roleAdd(String name) {
    return Command.of(m -> m.setRoleAdd(AuthRoleAddRequest.newBuilder().setName(name).build()));
  }

  public static Command roleDelete(String name) {
    return Command.of(
        m -> m.setRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name).build()));
  }

  public static Command grant(String role, Permission.Type type, String key, String end) {
    return Command.of(m ->
        m.setRoleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(permission(type, key, end))
                .build()));
  }

  public static Command grantWithoutPermission(String role) {
    return Command.of(m ->
        m.setRoleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder().setName(role).build()));
  }

  public static Command revoke(String role, String key, String end) {
    return Command.of(m ->
        m.setRoleRevokePermission(
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role)
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .build()));
  }

  public static Command issueToken(String user, String tokenPrefix, long authRevision) {
    return Command.of(m ->
        m.setIssueToken(
            IssueTokenRequest.newBuilder()
                .setUser(user)
                .setTokenPrefix(tokenPrefix)
                .setAuthRevision(authRevision)));
  }

  public static Permission permission(Permission.Type type, String key, String end) {
    return Permission.newBuilder()
        .setPermType(type)
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(end))
        .build();
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
