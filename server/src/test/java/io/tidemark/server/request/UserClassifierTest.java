package io.tidemark.server.request;

import static io.tidemark.common.flow.ClientOptions.PRIORITY_HEADER;
import static io.tidemark.common.flow.Priority.HIGH;
import static io.tidemark.common.flow.Priority.LOW;
import static io.tidemark.common.flow.Priority.NORMAL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.flow.Priority;
import io.tidemark.member.RaftMember;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CallClassifier.Classification;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.testing.EmptyRpcs;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests the classification of calls on a real member. */
@Timeout(60)
@Tag("slow")
final class UserClassifierTest {
  private static final String INVALID_PRIORITY =
      "etcdserver: invalid value \"urgent\" of tidemark-priority: the valid values are high, normal and low";
  private static final ClientOptions WANTS_HIGH = new ClientOptions(HIGH, false, false);
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(bytes("k")).build();

  private String tokenOptions;
  private SingleMemberCluster server;

  @BeforeEach
  void start(@TempDir Path data) throws Exception {
    Path secret = Files.writeString(data.resolve("secret"), "a secret of thirty-two characters");
    tokenOptions = "jwt,sign-method=HS256,priv-key=" + secret;
    server =
        SingleMemberCluster.start(
            data.resolve("member"), "--bcrypt-cost=4", "--auth-token=" + tokenOptions);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void rejectsUnknownMetadataValues() throws Exception {
    assertEquals("INVALID_ARGUMENT " + INVALID_PRIORITY, getWith(PRIORITY_HEADER, "urgent"));
    assertEquals(
        "400 " + INVALID_PRIORITY,
        post("/v3/kv/range", "{'key':'aw=='}", "Grpc-Metadata-Tidemark-Priority", "urgent"));
    for (String name : List.of(ClientOptions.COALESCE_HEADER, ClientOptions.KEYS_ONLY_HEADER)) {
      String message =
          "etcdserver: invalid value \"yes\" of " + name + ": the valid values are true and false";
      assertEquals("INVALID_ARGUMENT " + message, getWith(name, "yes"));
      assertEquals(
          "INVALID_ARGUMENT " + message,
          describe(
              EmptyRpcs.callWithEmptyRequest(
                      with(server.channel, headers(name, "yes")), WatchGrpc.getWatchMethod(), 20)
                  .get()));
      assertEquals(
          "400 " + message,
          post("/v3/watch", "{'create_request':{'key':'aw=='}}", "Grpc-Metadata-" + name, "yes"));
    }
  }

  @Test
  void highNeedsTheRootRoleOnceAuthenticationIsEnabled() throws Exception {
    RaftMember raft = server.member.raft();
    // A second classifier on the member's state, because a call's priority is not in its response.
    try (AuthenticationManager manager =
        new AuthenticationManager(
            "test",
            new AuthenticationManager.Config(
                tokenOptions, Duration.ofMinutes(5), 1 << 20, 4, false),
            raft.store(),
            raft.statusReporter(),
            raft.lastLogEntry())) {
      CallClassifier classifier =
          new UserClassifier(
              new Authorizer(manager.authenticator(), raft.store().authStore(), raft.reads()),
              new ClientRegistry());
      assertEquals(List.of(NORMAL, HIGH, NORMAL, LOW), priorities(classifier, new Metadata()));
      Classification earlyStream =
          classifier.classify(new Metadata(), Attributes.EMPTY, WANTS_HIGH);

      addUser("app");
      server.enableAuth();
      assertEquals(NORMAL, earlyStream.flow().priority());
      assertEquals(List.of(NORMAL, NORMAL, NORMAL, LOW), priorities(classifier, login("app")));

      var granted =
          AuthGrpc.newBlockingStub(server.asRoot("r"))
              .userGrantRole(
                  AuthUserGrantRoleRequest.newBuilder().setUser("app").setRole("root").build());
      Metadata app = login("app");
      assertEquals(List.of(NORMAL, HIGH, NORMAL, LOW), priorities(classifier, app));
      Classification stream = classifier.classify(app, Attributes.EMPTY, WANTS_HIGH);

      var revoked =
          AuthGrpc.newBlockingStub(server.asRoot("r"))
              .userRevokeRole(
                  AuthUserRevokeRoleRequest.newBuilder().setName("app").setRole("root").build());
      assertEquals(NORMAL, stream.flow().priority());
      assertEquals(List.of(NORMAL, NORMAL, NORMAL, LOW), priorities(classifier, login("app")));

      assertEquals(List.of(LOW, LOW, LOW, LOW), priorities(classifier, new Metadata()));
      assertEquals(List.of(LOW, LOW, LOW, LOW), priorities(classifier, headers("token", "forged")));
      assertSame(
          classifier.classify(new Metadata(), Attributes.EMPTY, ClientOptions.NONE).client(),
          classifier
              .classify(headers("token", "forged"), Attributes.EMPTY, ClientOptions.NONE)
              .client());
    }
  }

  /** Returns the priorities of calls that request none, high, normal and low. */
  private static List<Priority> priorities(CallClassifier classifier, Metadata headers) {
    return Arrays.asList(null, HIGH, NORMAL, LOW).stream()
        .map(requested -> new ClientOptions(requested, false, false))
        .map(options -> classifier.classify(headers, Attributes.EMPTY, options))
        .map(classification -> classification.flow().priority())
        .toList();
  }

  @Test
  void aUserIsOneClientOverSeveralConnectionsAndOnlyRootSeesIt() {
    addUser("app");
    server.enableAuth();
    Metadata app = login("app");
    for (int i = 0; i < 3; i++) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.member.clientPorts().get(0))
              .usePlaintext()
              .build();
      try {
        assertEquals(
            "PERMISSION_DENIED etcdserver: permission denied",
            failure(() -> KVGrpc.newBlockingStub(with(channel, app)).range(GET)));
      } finally {
        channel.shutdownNow();
      }
    }
    Channel root = server.asRoot("r");
    List<Long> requests = List.of();
    // The member takes a new sample at most twice per second.
    while (!requests.equals(List.of(3L)) && !Thread.currentThread().isInterrupted()) {
      requests =
          clients(root).stream()
              .filter(client -> client.getName().equals("user:app"))
              .map(ClientUsage::getRequests)
              .toList();
    }
    assertEquals(List.of(3L), requests);
    assertEquals(List.of(), clients(with(server.channel, app)));
  }

  private static List<ClientUsage> clients(Channel channel) {
    return ConsoleGrpc.newBlockingStub(channel)
        .members(MembersRequest.getDefaultInstance())
        .getMembers(0)
        .getStatus()
        .getClientsList();
  }

  private void addUser(String name) {
    var unused =
        AuthGrpc.newBlockingStub(server.channel)
            .userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
  }

  private Metadata login(String name) {
    return headers(
        "token",
        AuthGrpc.newBlockingStub(server.channel)
            .authenticate(AuthenticateRequest.newBuilder().setName(name).setPassword(name).build())
            .getToken());
  }

  private String getWith(String header, String value) {
    Channel channel = with(server.channel, headers(header, value));
    return failure(() -> KVGrpc.newBlockingStub(channel).range(GET));
  }

  private static String failure(Executable call) {
    return describe(assertThrows(StatusRuntimeException.class, call).getStatus());
  }

  private static String describe(Status status) {
    return status.getCode() + " " + status.getDescription();
  }

  private static Metadata headers(String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return headers;
  }

  private static Channel with(Channel channel, Metadata headers) {
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Returns the HTTP status with the error message. */
  private String post(String path, String body, String... header) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + server.member.clientPorts().get(0) + path))
            .headers(header)
            .version(HttpClient.Version.HTTP_1_1)
            .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
    HttpResponse<String> response =
        HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    JsonObject json = JsonParser.parseString(response.body()).getAsJsonObject();
    JsonObject error = json.get("error") instanceof JsonObject nested ? nested : json;
    return response.statusCode() + " " + error.get("message").getAsString();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
