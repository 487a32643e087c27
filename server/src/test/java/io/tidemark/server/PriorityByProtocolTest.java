package io.tidemark.server;

import static io.tidemark.common.flow.ClientOptions.PRIORITY_HEADER;
import static io.tidemark.common.flow.Priority.HIGH;
import static io.tidemark.common.flow.Priority.LOW;
import static io.tidemark.common.flow.Priority.NORMAL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.flow.Priority;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.RaftMember;
import io.tidemark.server.http.gateway.GatewayHandler;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.UserClassifier;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.CallInterceptors;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.testing.EmptyRpcs;
import io.tidemark.server.testing.RawWebSocket;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.server.transport.TransportServer;
import java.io.File;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that no protocol gives high priority to a client without the root role. A response does not
 * show its priority, so the calls go to a second transport on the users of a real member, which
 * records every classification: that of the transport, and that of the call's handler.
 */
@Timeout(60)
@Tag("slow")
final class PriorityByProtocolTest {
  private static final Status HANDLED = Status.NOT_FOUND.withDescription("handled");

  private final Set<Priority> granted = ConcurrentHashMap.newKeySet();
  private Path data;
  private SingleMemberCluster server;
  private AuthenticationManager authentication;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    data = directory;
    Path secret = Files.writeString(data.resolve("secret"), "a secret of thirty-two characters");
    String jwt = "jwt,sign-method=HS256,priv-key=" + secret;
    server =
        SingleMemberCluster.start(data.resolve("member"), "--bcrypt-cost=4", "--auth-token=" + jwt);
    RaftMember raft = server.member.raft();
    authentication =
        new AuthenticationManager(
            "test",
            new AuthenticationManager.Config(jwt, Duration.ofMinutes(5), 1 << 20, 4, true),
            raft.store(),
            raft.statusReporter(),
            raft.lastLogEntry());
    // The common name of the client certificate.
    var added =
        AuthGrpc.newBlockingStub(server.channel)
            .userAdd(AuthUserAddRequest.newBuilder().setName("client").setPassword("c").build());
    server.enableAuth();
  }

  @AfterEach
  void stop() {
    authentication.close();
    server.close();
  }

  @Test
  void onlyTheTokenOfRootGetsHighPriority() throws Exception {
    Map<Map<String, String>, Priority> cases =
        Map.of(
            Map.of("authorization", login("root", "r")), HIGH,
            Map.of("authorization", login("client", "c")), NORMAL,
            Map.of("authorization", "forged"), LOW,
            Map.of(), LOW);
    try (TransportServer transport = serve()) {
      int port = transport.ports().get(0);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try {
        for (Map.Entry<Map<String, String>, Priority> entry : cases.entrySet()) {
          assertGrpcGets(entry.getValue(), channel, entry.getKey());
          assertHttpGets(entry.getValue(), port, entry.getKey());
        }
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void aCertificateGetsHighPriorityOnlyIfItIdentifiesAUserWithTheRootRole() throws Exception {
    try (TransportServer transport =
        serve(
            "--listen-client-urls=https://127.0.0.1:0",
            "--advertise-client-urls=https://127.0.0.1:2379",
            "--cert-file=" + tls("rsa.crt"),
            "--key-file=" + tls("rsa-pkcs8.key"),
            "--trusted-ca-file=" + tls("ca.crt"),
            "--client-cert-auth=true")) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", transport.ports().get(0))
              .overrideAuthority("localhost")
              .sslContext(
                  GrpcSslContexts.forClient()
                      .trustManager(tls("ca.crt"))
                      .keyManager(tls("client.crt"), tls("client.key"))
                      .build())
              .build();
      try {
        assertGrpcGets(NORMAL, channel, Map.of());
        var root =
            AuthGrpc.newBlockingStub(server.asRoot("r"))
                .userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder()
                        .setUser("client")
                        .setRole("root")
                        .build());
        assertGrpcGets(HIGH, channel, Map.of());
        // The certificate of a proxy does not authenticate the clients whose requests it forwards.
        assertGrpcGets(LOW, channel, Map.of("grpcgateway-accept", "*"));
        assertGrpcGets(LOW, channel, Map.of("token", "forged"));
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private TransportServer serve(String... flags) throws Exception {
    RaftMember raft = server.member.raft();
    ClientRegistry clients = new ClientRegistry();
    CallClassifier classifier =
        new UserClassifier(
            new Authorizer(authentication.authenticator(), raft.store().authStore(), raft.reads()),
            clients);
    CallClassifier recording =
        (headers, attributes, requested) -> {
          CallClassifier.Classification result =
              classifier.classify(headers, attributes, requested);
          granted.add(result.flow().priority());
          return result;
        };
    MethodRegistry methods =
        new MethodRegistry(
                1 << 20,
                64 << 20,
                clients,
                CallInterceptors.unobserved(
                    ReadinessGate.alreadyOpen(), CallFilter.ALLOW_ALL, recording))
            .add(KVGrpc.getRangeMethod(), (request, responder) -> responder.fail(HANDLED))
            .addClientStreaming(
                WatchGrpc.getWatchMethod(),
                (call, headers) -> {
                  call.close(HANDLED, new Metadata());
                  return new ServerCall.Listener<>() {};
                });
    TransportServer transport =
        TransportServer.listen(
            MemberConfigMapper.transportConfig(
                SingleMemberCluster.config(data.resolve("unused"), List.of(), flags),
                MemoryBudget.DEFAULT));
    transport.serve(methods, new GatewayHandler(methods));
    return transport;
  }

  private void assertGrpcGets(Priority expected, Channel channel, Map<String, String> credentials)
      throws Exception {
    Metadata headers = new Metadata();
    credentials.forEach((name, value) -> headers.put(key(name), value));
    headers.put(key(PRIORITY_HEADER), "high");
    Channel withHeaders =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    for (MethodDescriptor<?, ?> method :
        List.of(KVGrpc.getRangeMethod(), WatchGrpc.getWatchMethod())) {
      Status status = EmptyRpcs.callWithEmptyRequest(withHeaders, method, 20).get();
      assertGranted(expected, method.getFullMethodName(), status.toString());
    }
  }

  private void assertHttpGets(Priority expected, int port, Map<String, String> credentials)
      throws Exception {
    Map<String, String> headers = new HashMap<>(credentials);
    headers.put("Grpc-Metadata-" + PRIORITY_HEADER, "high");
    for (String path : List.of("/v3/kv/range", "/v3/watch")) {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
              .version(HttpClient.Version.HTTP_1_1)
              .POST(HttpRequest.BodyPublishers.ofString("{}"));
      headers.forEach(request::header);
      HttpResponse<String> response =
          HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertGranted(expected, path, response.body());
    }
    // A WebSocket takes its token from a cookie.
    credentials.values().forEach(token -> headers.put("cookie", "token=" + token));
    String[] lines =
        headers.entrySet().stream()
            .map(header -> header.getKey() + ": " + header.getValue())
            .toArray(String[]::new);
    try (RawWebSocket socket = new RawWebSocket(port, "/v3/kv/range", lines)) {
      socket.send("{}");
      assertGranted(expected, "WebSocket", socket.read());
    }
  }

  /** Checks the highest priority that a call has had at any stage. */
  private void assertGranted(Priority expected, String call, String response) {
    assertTrue(response.contains("handled"), call + ": " + response);
    assertEquals(
        expected, Collections.max(granted, Comparator.comparingInt(Priority::weight)), call);
    granted.clear();
  }

  private String login(String name, String password) {
    return AuthGrpc.newBlockingStub(server.channel)
        .authenticate(AuthenticateRequest.newBuilder().setName(name).setPassword(password).build())
        .getToken();
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private static File tls(String name) throws Exception {
    return new File(
        Objects.requireNonNull(PriorityByProtocolTest.class.getResource("/tls/" + name)).toURI());
  }
}
