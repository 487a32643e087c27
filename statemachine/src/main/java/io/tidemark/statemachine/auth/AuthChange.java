package io.tidemark.statemachine.auth;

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
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.IssueTokenRequest;

/**
 * A change to the auth state, as stored in the Raft log. Passwords are already hashed: the API
 * layer sets {@code hashedPassword} and clears {@code password}.
 */
public sealed interface AuthChange {

  /** Returns the change as it is stored. */
  InternalRaftRequest.Builder toMessage();

  <R> R accept(Visitor<R> visitor);

  interface Visitor<R> {
    R enable(Enable change);

    R disable(Disable change);

    R userAdd(UserAdd change);

    R userDelete(UserDelete change);

    R userChangePassword(UserChangePassword change);

    R userGrantRole(UserGrantRole change);

    R userRevokeRole(UserRevokeRole change);

    R roleAdd(RoleAdd change);

    R roleDelete(RoleDelete change);

    R roleGrantPermission(RoleGrantPermission change);

    R roleRevokePermission(RoleRevokePermission change);

    R issueToken(IssueToken change);
  }

  /** Enables authentication and permission checks. */
  record Enable() implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.enable(this);
    }
  }

  /** Disables authentication, so that every request is permitted. */
  record Disable() implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setAuthDisable(AuthDisableRequest.getDefaultInstance());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.disable(this);
    }
  }

  record UserAdd(AuthUserAddRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setUserAdd(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.userAdd(this);
    }
  }

  record UserDelete(AuthUserDeleteRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setUserDelete(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.userDelete(this);
    }
  }

  record UserChangePassword(AuthUserChangePasswordRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setUserChangePassword(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.userChangePassword(this);
    }
  }

  record UserGrantRole(AuthUserGrantRoleRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setUserGrantRole(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.userGrantRole(this);
    }
  }

  record UserRevokeRole(AuthUserRevokeRoleRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setUserRevokeRole(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.userRevokeRole(this);
    }
  }

  record RoleAdd(AuthRoleAddRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setRoleAdd(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.roleAdd(this);
    }
  }

  record RoleDelete(AuthRoleDeleteRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setRoleDelete(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.roleDelete(this);
    }
  }

  record RoleGrantPermission(AuthRoleGrantPermissionRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setRoleGrantPermission(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.roleGrantPermission(this);
    }
  }

  record RoleRevokePermission(AuthRoleRevokePermissionRequest request) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder().setRoleRevokePermission(request);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.roleRevokePermission(this);
    }
  }

  /**
   * Issues a simple token to a user whose password the API layer has verified. The token is the
   * prefix, a dot and the entry's log index, so a member can recognize a token whose entry it has
   * not applied yet.
   *
   * @param user the user being authenticated
   * @param tokenPrefix the hash of the token's secret
   * @param authRevision the auth revision at which the password was verified; if the revision has
   *     changed, the password must be verified again
   */
  record IssueToken(String user, String tokenPrefix, long authRevision) implements AuthChange {
    @Override
    public InternalRaftRequest.Builder toMessage() {
      return InternalRaftRequest.newBuilder()
          .setIssueToken(
              IssueTokenRequest.newBuilder()
                  .setUser(user)
                  .setTokenPrefix(tokenPrefix)
                  .setAuthRevision(authRevision));
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.issueToken(this);
    }
  }
}
