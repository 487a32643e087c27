package io.tidemark.statemachine.auth;

import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.logpb.InternalRaftRequest;
import org.jspecify.annotations.Nullable;

/** Estimates the heap that users and roles take, in bytes. */
public final class AuthMemory {
  private static final long USER_BYTES = 256;
  private static final long ROLE_BYTES = 192;
  private static final long GRANTED_ROLE_BYTES = 64;

  /** Includes the ranges in {@link RolePermissions}. */
  private static final long PERMISSION_BYTES = 448;

  /** A name is also the key of a map, and a changed row is also serialized. */
  private static final long COPIES = 2;

  /** The length of a bcrypt hash in Base64. */
  private static final int HASH_CHARS = 80;

  private AuthMemory() {}

  static long of(@Nullable User user) {
    return user == null
        ? 0
        : USER_BYTES
            + GRANTED_ROLE_BYTES * user.getRolesCount()
            + COPIES * user.getSerializedSize();
  }

  static long of(@Nullable Role role) {
    return role == null
        ? 0
        : ROLE_BYTES
            + PERMISSION_BYTES * role.getKeyPermissionCount()
            + COPIES * role.getSerializedSize();
  }

  /** Returns what a command may add; 0 for a removal, a login and an ordinary password change. */
  public static long addedBy(InternalRaftRequest command) {
    return switch (command.getKindCase()) {
      case USER_ADD -> USER_BYTES + COPIES * command.getUserAdd().getSerializedSize();
      case ROLE_ADD -> ROLE_BYTES + COPIES * command.getRoleAdd().getSerializedSize();
      case USER_GRANT_ROLE ->
          GRANTED_ROLE_BYTES + COPIES * command.getUserGrantRole().getSerializedSize();
      case ROLE_GRANT_PERMISSION ->
          PERMISSION_BYTES + COPIES * command.getRoleGrantPermission().getSerializedSize();
      case USER_CHANGE_PASSWORD ->
          COPIES
              * Math.max(
                  0, command.getUserChangePassword().getHashedPassword().length() - HASH_CHARS);
      default -> 0;
    };
  }
}
