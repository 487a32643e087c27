package io.tidemark.server.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.UserAddOptions;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests JWT and client certificate authentication through a member's client port. */
@Tag("slow")
final class JwtAndCertificateAuthTest {
  @TempDir Path data;

  private static void setUp(Channel channel, String user) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    for (String name : new String[] {"root", user}) {
      var added =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    }
    var role = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("keys").build());
    grantPermission(channel, "k");
    grantRole(auth, "root", "root");
    grantRole(auth, user, "keys");
    var enabled = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void grantRole(AuthGrpc.AuthBlockingStub auth, String user, String role) {
    var unused =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  private static void grantPermission(Channel channel, String key) {
    var unused =
        AuthGrpc.newBlockingStub(channel)
            .roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName("keys")
                    .setPerm(
                        Permission.newBuilder()
                            .setPermType(Permission.Type.READWRITE)
                            .setKey(ByteString.copyFromUtf8(key)))
                    .build());
  }

  private static Channel login(Channel channel, String user) {
    return login(channel, user, user);
  }

  private static Channel login(Channel channel, String user, String password) {
    String token =
        AuthGrpc.newBlockingStub(channel)
            .authenticate(
                AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
            .getToken();
    return withHeader(channel, "authorization", "Bearer " + token);
  }

  private static Channel withHeader(Channel channel, String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void put(Channel channel, String key) {
    var unused =
        KVGrpc.newBlockingStub(channel)
            .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  private static void assertRejected(EtcdError error, Executable call) {
    StatusRuntimeException rejection = assertThrows(StatusRuntimeException.class, call);
    assertEquals(error.code(), rejection.getStatus().getCode().value());
    assertEquals(error.message(), rejection.getStatus().getDescription());
  }

  @Test
  void jwtIsValidUntilAuthRevisionChanges() throws Exception {
    Path secret = Files.write(data.resolve("secret"), new byte[32]);
    try (SingleMemberCluster server =
        SingleMemberCluster.start(
            data.resolve("member"),
            "--bcrypt-cost=4",
            "--auth-token=jwt,sign-method=HS256,priv-key=" + secret)) {
      setUp(server.channel, "ann");
      Channel ann = login(server.channel, "ann");
      put(ann, "k");
      assertRejected(EtcdError.PERMISSION_DENIED, () -> put(ann, "x"));
      Channel root = login(server.channel, "root");
      grantPermission(root, "x");
      assertRejected(EtcdError.AUTH_OLD_REVISION, () -> put(ann, "k"));
      put(login(server.channel, "ann"), "x");
      grantPermission(root, "y");
      assertRejected(
          EtcdError.INVALID_AUTH_TOKEN,
          () -> put(withHeader(server.channel, "token", "a.b.c"), "k"));
      assertRejected(EtcdError.USER_EMPTY, () -> put(server.channel, "k"));
    }
  }

  private static File tls(String name) throws Exception {
    return Path.of(
            Objects.requireNonNull(JwtAndCertificateAuthTest.class.getResource("/tls/" + name))
                .toURI())
        .toFile();
  }

  @Test
  void everySimpleTokenHasASecretOfItsOwn() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4")) {
      setUp(server.channel, "ann");
      AuthenticateRequest login =
          AuthenticateRequest.newBuilder().setName("ann").setPassword("ann").build();
      Set<String> secrets = new TreeSet<>();
      for (int i = 0; i < 10; i++) {
        String token = AuthGrpc.newBlockingStub(server.channel).authenticate(login).getToken();
        assertTrue(token.matches("[A-Za-z]{16}\\.\\d+"), token);
        assertTrue(secrets.add(token.substring(0, 16)), token);
        put(withHeader(server.channel, "token", token), "k");
        Channel guessed = withHeader(server.channel, "token", "a".repeat(16) + token.substring(16));
        assertRejected(EtcdError.INVALID_AUTH_TOKEN, () -> put(guessed, "k"));
      }
    }
  }

  @Test
  void clientCertificateCommonNameIsTheUser() throws Exception {
    try (SingleMemberCluster server =
        SingleMemberCluster.start(
            data,
            "--bcrypt-cost=4",
            "--listen-client-urls=https://127.0.0.1:0",
            "--advertise-client-urls=https://127.0.0.1:2379",
            "--cert-file=" + tls("rsa.crt"),
            "--key-file=" + tls("rsa-pkcs8.key"),
            "--trusted-ca-file=" + tls("ca.crt"),
            "--client-cert-auth=true")) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.member.clientPorts().get(0))
              .overrideAuthority("localhost")
              .sslContext(
                  GrpcSslContexts.forClient()
                      .trustManager(tls("ca.crt"))
                      .keyManager(tls("client.crt"), tls("client.key"))
                      .build())
              .build();
      try {
        setUp(channel, "client");
        put(channel, "k");
        assertRejected(EtcdError.PERMISSION_DENIED, () -> put(channel, "x"));
        // A token takes precedence over the certificate, and a gateway's certificate is ignored.
        put(login(channel, "root"), "x");
        assertRejected(
            EtcdError.INVALID_AUTH_TOKEN, () -> put(withHeader(channel, "token", "a.1"), "k"));
        assertRejected(
            EtcdError.USER_EMPTY, () -> put(withHeader(channel, "grpcgateway-accept", "*"), "k"));
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void changePasswordUsesTheGivenHashOnlyIfThePasswordIsEmpty() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
        PasswordHasher hasher = new PasswordHasher("test", 4)) {
      setUp(server.channel, "ann");
      Channel root = login(server.channel, "root");
      String hash = Base64.getEncoder().encodeToString(hasher.hash("hashed").toByteArray());

      changePassword(root, "", hash);
      put(login(server.channel, "ann", "hashed"), "k");
      assertNoLogin(server.channel, "", "ann");

      changePassword(root, "plain", hash);
      assertNoLogin(server.channel, "", "hashed");

      assertRejected(EtcdError.AUTH_FAILED, () -> changePassword(root, "", "not Base64!"));
      Channel ann = login(server.channel, "ann", "plain");
      assertRejected(EtcdError.PERMISSION_DENIED, () -> changePassword(ann, "", hash));
      assertRejected(EtcdError.USER_EMPTY, () -> changePassword(server.channel, "", hash));

      for (String unusableHash : new String[] {"", "AAAA"}) {
        changePassword(root, "", unusableHash);
        assertNoLogin(server.channel, "", "plain");
      }
    }
  }

  @Test
  @Tag("long")
  void hashOfHighCostIsVerifiedOutsideThePool() throws Exception {
    String cost15 = "$2a$15$dtVdixXqlQmmA49Hy6wVbO0Pb9kb0j/fGuBiz9FoS5xX40Rf9E3dG";
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4")) {
      setUp(server.channel, "ann");
      String hash = Base64.getEncoder().encodeToString(cost15.getBytes(StandardCharsets.US_ASCII));
      changePassword(login(server.channel, "root"), "", hash);
      assertFalse(hasSlowPasswordThread());
      put(login(server.channel, "ann", "slow"), "k");
      assertTrue(hasSlowPasswordThread());
    }
  }

  private static boolean hasSlowPasswordThread() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().contains("-password-slow-"));
  }

  private static void changePassword(Channel channel, String password, String hash) {
    var unused =
        AuthGrpc.newBlockingStub(channel)
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("ann")
                    .setPassword(password)
                    .setHashedPassword(hash)
                    .build());
  }

  private static void assertNoLogin(Channel channel, String... passwords) {
    for (String password : passwords) {
      assertRejected(EtcdError.AUTH_FAILED, () -> login(channel, "ann", password));
    }
  }

  @Test
  void userWithoutPasswordCannotLogIn() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4")) {
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(server.channel);
      var added =
          auth.userAdd(
              AuthUserAddRequest.newBuilder()
                  .setName("certified")
                  .setPassword("ignored")
                  .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                  .build());
      setUp(server.channel, "ann");
      StatusRuntimeException rejection =
          assertThrows(StatusRuntimeException.class, () -> login(server.channel, "certified"));
      assertEquals(
          "UNKNOWN: auth: authentication failed, password was given for no password user",
          rejection.getMessage());
      assertRejected(EtcdError.AUTH_FAILED, () -> login(server.channel, "nobody"));
      StatusRuntimeException tooLong =
          assertThrows(
              StatusRuntimeException.class,
              () ->
                  AuthGrpc.newBlockingStub(login(server.channel, "root"))
                      .userAdd(
                          AuthUserAddRequest.newBuilder()
                              .setName("long")
                              .setPassword("x".repeat(73))
                              .build()));
      assertEquals("UNKNOWN: bcrypt: password length exceeds 72 bytes", tooLong.getMessage());
    }
  }
}
