package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.it.security.rpc.PermissionMatrix.Tokens;
import io.tidemark.it.security.rpc.RpcCases.RpcCase;
import io.tidemark.testkit.TidemarkCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the authorization of every RPC on every member: with authentication disabled, and then
 * with no token, a forged token, an invalidated token, a user without permission, a user with the
 * minimum permission, and root. A token issued by one member must be valid on all members.
 */
@Tag("security")
@Timeout(300)
final class RpcPermissionsIT {
  private static final int MEMBERS = 3;

  @TempDir Path files;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ExecutorService clientThreads = Executors.newFixedThreadPool(MEMBERS);

  @AfterEach
  void closeChannels() {
    channels.forEach(ManagedChannel::shutdownNow);
    clientThreads.shutdownNow();
  }

  @Test
  void casesCoverEveryRpc() {
    Set<String> missing =
        RpcCases.methods().stream()
            .map(MethodDescriptor::getFullMethodName)
            .collect(Collectors.toCollection(TreeSet::new));
    RpcCases.all("http://127.0.0.1:1").stream()
        .map(call -> call.method().getFullMethodName())
        .forEach(missing::remove);
    assertEquals(
        Set.of(
            // PermissionMatrix tests these RPCs separately.
            "etcdserverpb.Auth/AuthDisable",
            "etcdserverpb.Auth/AuthEnable",
            "etcdserverpb.Auth/Authenticate",
            "etcdserverpb.Lease/LeaseKeepAlive",
            "etcdserverpb.Watch/Watch"),
        missing);
  }

  @Test
  void enforcesPermissionsWithSimpleTokens() {
    try (TidemarkCluster cluster = start("--auth-token=simple")) {
      List<PermissionMatrix> matrices = matrices(cluster);
      runConcurrently(matrices, PermissionMatrix::verifyWithAuthDisabled);
      enableAuth(matrices);
      String invalidatedToken = login(0, "invalidated");
      String root = login(0, "root");
      var changed =
          AuthGrpc.newBlockingStub(TestUsers.withToken(channels.get(1), root))
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName("invalidated")
                      .setPassword("n")
                      .build());
      verifyWithAuthEnabled(
          matrices,
          new Tokens(
              root,
              login(1, "permitted"),
              login(2, "unpermitted"),
              List.of("nonsense", "x.1", "x.999999999", invalidatedToken)));
    }
  }

  @Test
  void enforcesPermissionsWithJwtTokens() throws Exception {
    byte[] secret = "a secret of thirty-two characters".getBytes(StandardCharsets.UTF_8);
    Path file = Files.write(files.resolve("secret"), secret);
    try (TidemarkCluster cluster = start("--auth-token=jwt,sign-method=HS256,priv-key=" + file)) {
      List<PermissionMatrix> matrices = matrices(cluster);
      enableAuth(matrices);
      String validClaims = "{\"username\":\"root\",\"revision\":" + authStatus(0).getAuthRevision();
      byte[] wrongSecret = secret.clone();
      wrongSecret[0]++;
      verifyWithAuthEnabled(
          matrices,
          new Tokens(
              login(0, "root"),
              login(1, "permitted"),
              login(2, "unpermitted"),
              List.of(
                  "nonsense",
                  signJwt(validClaims + ",\"exp\":1700000000}", secret),
                  signJwt(validClaims + ",\"exp\":32500000000}", wrongSecret))));
    }
  }

  private TidemarkCluster start(String authTokenFlag) {
    TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withNodes(MEMBERS)
            .withPrefix("permissions")
            // Otherwise MemberAdd is rejected during the health interval after the start.
            .withAdditionalArgs("--bcrypt-cost=4", "--strict-reconfig-check=false", authTokenFlag)
            .start();
    cluster.awaitLeader();
    cluster
        .clientEndpoints()
        .forEach(uri ->
            channels.add(
                NettyChannelBuilder.forAddress(uri.getHost(), uri.getPort())
                    .usePlaintext()
                    .maxInboundMessageSize(Integer.MAX_VALUE)
                    .build()));
    return cluster;
  }

  private List<PermissionMatrix> matrices(TidemarkCluster cluster) {
    TestUsers.setUp(channels.get(0));
    return cluster.members().stream()
        .map(member -> new PermissionMatrix(member, channels.get(member.index())))
        .toList();
  }

  private static void enableAuth(List<PermissionMatrix> matrices) {
    assertEquals(OK, matrices.get(0).outcome(PermissionMatrix.ENABLE, ""));
  }

  private void verifyWithAuthEnabled(List<PermissionMatrix> matrices, Tokens tokens) {
    for (int i = 0; i < MEMBERS; i++) {
      // AuthStatus is linearizable, so afterwards the member enforces authentication for
      // serializable reads too.
      assertTrue(authStatus(i).getEnabled());
    }
    runConcurrently(matrices, matrix -> matrix.verifyWithAuthEnabled(tokens));
    assertEquals(OK, matrices.get(1).outcome(PermissionMatrix.DISABLE, tokens.root()));
    RpcCase put = KvRpcCases.all().get(0);
    for (PermissionMatrix matrix : matrices) {
      assertEquals(OK, matrix.outcome(put, "nonsense"));
    }
  }

  private void runConcurrently(List<PermissionMatrix> matrices, Consumer<PermissionMatrix> action) {
    List<CompletableFuture<Void>> all =
        matrices.stream()
            .map(matrix -> CompletableFuture.runAsync(() -> action.accept(matrix), clientThreads))
            .toList();
    all.forEach(CompletableFuture::join);
  }

  private String login(int member, String user) {
    return TestUsers.login(channels.get(member), user);
  }

  private AuthStatusResponse authStatus(int member) {
    return AuthGrpc.newBlockingStub(channels.get(member))
        .authStatus(AuthStatusRequest.getDefaultInstance());
  }

  private static String signJwt(String claims, byte[] secret) throws GeneralSecurityException {
    String text = base64("{\"alg\":\"HS256\"}") + "." + base64(claims);
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(secret, "HmacSHA256"));
    return text
        + "."
        + Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
  }

  private static String base64(String text) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
