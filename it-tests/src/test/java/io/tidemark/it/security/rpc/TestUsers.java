package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.LEASE_ID;
import static io.tidemark.it.security.rpc.RpcCases.bytes;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import java.util.List;
import java.util.Map;

/**
 * Creates and authenticates the test users. Besides root, {@code permitted} may read and write
 * {@code [k, m)} and read all keys from {@code y} on, {@code unpermitted} may read and write only
 * {@code [a, k)}, and {@code invalidated} has no role.
 */
final class TestUsers {
  static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private TestUsers() {}

  /** Creates the users, their roles and a lease with one key. Authentication must be disabled. */
  static void setUp(Channel channel) {
    var lease =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE_ID).setTTL(100_000).build());
    var attached =
        KVGrpc.newBlockingStub(channel)
            .put(PutRequest.newBuilder().setKey(bytes("kleased")).setLease(LEASE_ID).build());
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    for (String user : List.of("root", "permitted", "unpermitted", "invalidated")) {
      var unused =
          auth.userAdd(
              AuthUserAddRequest.newBuilder().setName(user).setPassword(user + "-pw").build());
    }
    for (String role : List.of("required-keys", "other-keys")) {
      var unused = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(role).build());
    }
    grant(auth, "required-keys", Permission.Type.READWRITE, "k", "m");
    grant(auth, "required-keys", Permission.Type.READ, "y", "\0");
    grant(auth, "other-keys", Permission.Type.READWRITE, "a", "k");
    for (Map.Entry<String, String> userRole :
        Map.of("root", "root", "permitted", "required-keys", "unpermitted", "other-keys")
            .entrySet()) {
      var unused =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder()
                  .setUser(userRole.getKey())
                  .setRole(userRole.getValue())
                  .build());
    }
  }

  private static void grant(
      AuthGrpc.AuthBlockingStub auth, String role, Permission.Type type, String key, String end) {
    var unused =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(
                    Permission.newBuilder()
                        .setPermType(type)
                        .setKey(bytes(key))
                        .setRangeEnd(bytes(end)))
                .build());
  }

  /** Returns a channel that attaches the token to every call. */
  static Channel withToken(Channel channel, String token) {
    Metadata headers = new Metadata();
    headers.put(TOKEN, token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  static String login(Channel channel, String user) {
    return AuthGrpc.newBlockingStub(channel)
        .authenticate(
            AuthenticateRequest.newBuilder().setName(user).setPassword(user + "-pw").build())
        .getToken();
  }
}
