package io.tidemark.it.security;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.tools.client.MemberClient;

/** Helpers that set up users and roles. Each user's password equals the user name. */
final class AuthFixtures {
  private AuthFixtures() {}

  static void addUser(MemberClient client, String name, String... roles) {
    AuthGrpc.AuthBlockingStub auth = client.auth();
    var added =
        auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    for (String role : roles) {
      var granted =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
    }
  }

  /** Adds a role with read and write permission on {@code [key, end)}. */
  static void addRole(MemberClient client, String name, String key, String end) {
    AuthGrpc.AuthBlockingStub auth = client.auth();
    var added = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    grantReadWrite(client, name, key, end);
  }

  static void grantReadWrite(MemberClient client, String role, String key, String end) {
    var granted =
        client
            .auth()
            .roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(role)
                    .setPerm(
                        Permission.newBuilder()
                            .setPermType(Permission.Type.READWRITE)
                            .setKey(ByteString.copyFromUtf8(key))
                            .setRangeEnd(ByteString.copyFromUtf8(end)))
                    .build());
  }

  static void enableAuth(MemberClient client) {
    var enabled = client.auth().authEnable(AuthEnableRequest.getDefaultInstance());
  }

  static void disableAuth(MemberClient client) {
    var disabled = client.auth().authDisable(AuthDisableRequest.getDefaultInstance());
  }
}
