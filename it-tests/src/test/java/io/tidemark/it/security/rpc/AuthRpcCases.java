package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.OK;
import static io.tidemark.it.security.rpc.RpcCases.statusText;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.it.security.rpc.RpcCases.RequiredAccess;
import io.tidemark.it.security.rpc.RpcCases.RpcCase;
import java.util.List;

/**
 * The test cases for the Auth service, except AuthEnable, AuthDisable and Authenticate, which are
 * in {@link PermissionMatrix}.
 */
final class AuthRpcCases {
  private AuthRpcCases() {}

  static List<RpcCase> all() {
    String noUser = statusText(EtcdError.USER_NOT_FOUND);
    String noRole = statusText(EtcdError.ROLE_NOT_FOUND);
    return List.of(
        new RpcCase(
            "AuthStatus",
            AuthGrpc.getAuthStatusMethod(),
            AuthStatusRequest.getDefaultInstance(),
            RequiredAccess.VALID_TOKEN,
            OK),
        new RpcCase(
            "UserAdd",
            AuthGrpc.getUserAddMethod(),
            AuthUserAddRequest.newBuilder().setName("permitted").setPassword("x").build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.USER_ALREADY_EXIST)),
        new RpcCase(
            "UserGet",
            AuthGrpc.getUserGetMethod(),
            AuthUserGetRequest.newBuilder().setName("permitted").build(),
            RequiredAccess.SELF,
            OK),
        new RpcCase(
            "UserGet unknown",
            AuthGrpc.getUserGetMethod(),
            AuthUserGetRequest.newBuilder().setName("ghost").build(),
            RequiredAccess.ROOT,
            noUser),
        new RpcCase(
            "UserList",
            AuthGrpc.getUserListMethod(),
            AuthUserListRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "UserDelete",
            AuthGrpc.getUserDeleteMethod(),
            AuthUserDeleteRequest.newBuilder().setName("ghost").build(),
            RequiredAccess.ROOT,
            noUser),
        new RpcCase(
            "UserChangePassword",
            AuthGrpc.getUserChangePasswordMethod(),
            AuthUserChangePasswordRequest.newBuilder().setName("ghost").setPassword("x").build(),
            RequiredAccess.ROOT,
            noUser),
        new RpcCase(
            "UserGrantRole",
            AuthGrpc.getUserGrantRoleMethod(),
            AuthUserGrantRoleRequest.newBuilder().setUser("permitted").setRole("ghost").build(),
            RequiredAccess.ROOT,
            noRole),
        new RpcCase(
            "UserRevokeRole",
            AuthGrpc.getUserRevokeRoleMethod(),
            AuthUserRevokeRoleRequest.newBuilder().setName("permitted").setRole("ghost").build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.ROLE_NOT_GRANTED)),
        new RpcCase(
            "RoleAdd",
            AuthGrpc.getRoleAddMethod(),
            AuthRoleAddRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            statusText(EtcdError.ROLE_EMPTY)),
        new RpcCase(
            "RoleGet",
            AuthGrpc.getRoleGetMethod(),
            AuthRoleGetRequest.newBuilder().setRole("required-keys").build(),
            RequiredAccess.SELF,
            OK),
        new RpcCase(
            "RoleList",
            AuthGrpc.getRoleListMethod(),
            AuthRoleListRequest.getDefaultInstance(),
            RequiredAccess.ROOT,
            OK),
        new RpcCase(
            "RoleDelete",
            AuthGrpc.getRoleDeleteMethod(),
            AuthRoleDeleteRequest.newBuilder().setRole("ghost").build(),
            RequiredAccess.ROOT,
            noRole),
        new RpcCase(
            "RoleGrantPermission",
            AuthGrpc.getRoleGrantPermissionMethod(),
            AuthRoleGrantPermissionRequest.newBuilder().setName("required-keys").build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.PERMISSION_NOT_GIVEN)),
        new RpcCase(
            "RoleRevokePermission",
            AuthGrpc.getRoleRevokePermissionMethod(),
            AuthRoleRevokePermissionRequest.newBuilder().setRole("ghost").build(),
            RequiredAccess.ROOT,
            noRole));
  }
}
