package io.tidemark.server.http.gateway;

import static io.tidemark.server.testing.RawWebSocket.BINARY;
import static io.tidemark.server.testing.RawWebSocket.CLOSE;
import static io.tidemark.server.testing.RawWebSocket.CONTINUATION;
import static io.tidemark.server.testing.RawWebSocket.FINAL;
import static io.tidemark.server.testing.RawWebSocket.PING;
import static io.tidemark.server.testing.RawWebSocket.TEXT;
import static io.tidemark.server.testing.RawWebSocket.frame;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.server.testing.RawWebSocket;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the gateway over WebSockets. Expected values are those of etcd 3.7, except for the
 * differences in docs/reference/compatibility.md.
 */
@Timeout(60)
@Tag("slow")
final class WebSocketGatewayTest {
  private static final String WATCH = "{\"create_request\":{\"key\":\"YQ==\"}}";
  private static final String CREATED = "{\"result\":{H,\"created\":true}}";

  private static SingleMemberCluster server;
  private static KVGrpc.KVBlockingStub kv;
  private static int port;
  private static String token;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    server = SingleMemberCluster.start(data, "--bcrypt-cost=4", "--cors=http://allowed");
    port = server.member.clientPorts().get(0);
    server.enableAuth();
    kv = KVGrpc.newBlockingStub(server.asRoot("r"));
    token =
        AuthGrpc.newBlockingStub(server.channel)
            .authenticate(AuthenticateRequest.newBuilder().setName("root").setPassword("r").build())
            .getToken();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static RawWebSocket open(String path) throws IOException {
    return new RawWebSocket(port, path, "Cookie: token=" + token);
  }

  private static String read(RawWebSocket socket) throws IOException {
    return withoutHeader(socket.read()).replace("\\u003d", "="); // equivalent JSON
  }

  private static String withoutHeader(String message) {
    return message.replaceFirst("\"header\":\\{[^}]*}", "H");
  }

  private static long put(String key, ByteString value) {
    return kv.put(
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build())
        .getHeader()
        .getRevision();
  }

  @ParameterizedTest
  @CsvSource({"/v3/watch", "/v3beta/watch"})
  void watchIsBidirectional(String path) throws Exception {
    try (RawWebSocket socket = open(path)) {
      socket.send(WATCH);
      assertEquals(CREATED, read(socket));
      long revision = put("a", ByteString.copyFromUtf8("b"));
      assertEquals(
          "{\"result\":{H,\"events\":[{\"kv\":{\"key\":\"YQ==\",\"mod_revision\":\"%d\",\"value\":\"Yg==\"}}]}}"
              .formatted(revision),
          read(socket).replaceAll("\"(create_revision|version)\":\"\\d+\",", ""));
      socket.send("{\"cancel_request\":{}}");
      assertEquals("{\"result\":{H,\"canceled\":true}}", read(socket));
      socket.write(frame(FINAL | CLOSE, ""));
      assertEquals("close", socket.read());
      assertEquals("EOF", socket.read());
    }
  }

  @Test
  void watchOptionsComeFromTheHandshake() throws Exception {
    long first = put("c", ByteString.copyFromUtf8("1"));
    long last = put("c", ByteString.copyFromUtf8("2"));
    try (RawWebSocket socket =
        new RawWebSocket(
            port,
            "/v3/watch",
            "Cookie: token=" + token,
            "Grpc-Metadata-Tidemark-Watch-Coalesce: true",
            "Grpc-Metadata-Tidemark-Watch-Keys-Only: true")) {
      socket.send("{\"create_request\":{\"key\":\"Yw==\",\"start_revision\":" + first + "}}");
      assertEquals(CREATED, read(socket));
      assertEquals(
          ("{\"result\":{H,\"events\":[{\"kv\":{\"key\":\"Yw==\",\"create_revision\":\"%d\","
                  + "\"mod_revision\":\"%d\",\"version\":\"2\"}}]}}")
              .formatted(first, last),
          read(socket));
    }
  }

  @Test
  void unknownOptionValueEndsTheCall() throws Exception {
    try (RawWebSocket socket =
        new RawWebSocket(port, "/v3/watch", "Grpc-Metadata-Tidemark-Watch-Coalesce: yes")) {
      assertEquals(
          "{\"error\":{\"grpc_code\":3,\"http_code\":400,\"code\":3,\"message\":\"etcdserver: invalid value "
              + "\\\"yes\\\" of tidemark-watch-coalesce: the valid values are true and false\"}}",
          read(socket));
      assertEquals("close 1000", socket.read());
    }
  }

  @Test
  void jdkClientCompletesTheHandshake() throws Exception {
    CompletableFuture<String> first = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          private final StringBuilder text = new StringBuilder();

          @Override
          public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
            text.append(part);
            if (last) {
              first.complete(text.toString());
            }
            socket.request(1);
            return CompletableFuture.completedFuture(null);
          }
        };
    WebSocket socket =
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .subprotocols("Bearer", token)
            .buildAsync(URI.create("ws://127.0.0.1:" + port + "/v3/watch"), listener)
            .get();
    assertEquals("Bearer", socket.getSubprotocol());
    socket.sendText(WATCH, true).get();
    assertEquals(CREATED, withoutHeader(first.get()));
    socket.abort();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Sec-WebSocket-Protocol: Bearer,TOKEN | X: y                              | true
          Cookie: a=b; token=TOKEN             | Sec-WebSocket-Protocol: Bearer, x | true
          Cookie: mytoken=TOKEN                | X: y                              | false
          Sec-WebSocket-Protocol: TOKEN        | X: y                              | false
          Authorization: TOKEN                 | Grpc-Metadata-Token: TOKEN        | false
          """)
  void tokenComesFromCookieOrSubprotocol(String first, String second, boolean authenticated)
      throws Exception {
    try (RawWebSocket socket =
        new RawWebSocket(
            port, "/v3/watch", first.replace("TOKEN", token), second.replace("TOKEN", token))) {
      socket.send(WATCH);
      assertEquals(
          authenticated
              ? CREATED
              : "{\"result\":{H,\"watch_id\":\"-1\",\"created\":true,\"canceled\":true,"
                  + "\"cancel_reason\":\"rpc error: code = InvalidArgument desc = "
                  + "etcdserver: user name is empty\"}}",
          read(socket));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/v3/watch, Origin: http://allowed, 101",
    "/v3/watch, Origin: http://a, 101",
    "/v3/watch, Origin: http://other, 403",
    "/v3/watch, Sec-WebSocket-Version: 8, 400",
    "/v3/watch, Sec-WebSocket-Key: x, 400",
    "/console/api/members, X: y, 501",
    "/version, X: y, 200"
  })
  void handshakeIsChecked(String path, String header, String status) throws Exception {
    try (RawWebSocket socket = new RawWebSocket(port, path, header)) {
      assertEquals(status, socket.head().split(" ", -1)[1]);
    }
  }

  @Test
  void messagesMayBeEmptyFragmentedBinaryOrHoldSeveralRequests() throws Exception {
    String keepAlive = "{\"ID\":1}";
    try (RawWebSocket socket = open("/v3/lease/keepalive")) {
      socket.send("");
      socket.write(frame(TEXT, keepAlive.substring(0, 3)));
      socket.write(frame(FINAL | PING, "p"));
      assertEquals("pong p", socket.read());
      socket.write(frame(FINAL | CONTINUATION, keepAlive.substring(3)));
      socket.write(frame(FINAL | BINARY, keepAlive + keepAlive));
      for (int i = 0; i < 3; i++) {
        assertEquals("{\"result\":{H,\"ID\":\"1\"}}", read(socket));
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /v3/kv/range | {"key":"eg=="} | {H}
          /v3/nothing  | {}             | {"error":"Not Found","code":5,"message":"Not Found"}
          /v3/watch    | {              | {"error":{"grpc_code":3,"http_code":400,"code":3,"message":"unexpected EOF"}}
          """)
  void connectionClosesWhenTheCallEnds(String path, String request, String response)
      throws Exception {
    try (RawWebSocket socket = open(path)) {
      socket.send(request);
      assertEquals(response, read(socket));
      assertEquals("close 1000", socket.read());
      assertEquals("EOF", socket.read());
    }
  }

  @Test
  void serverStreamIsSentToItsEnd() throws Exception {
    try (RawWebSocket socket = open("/v3/maintenance/snapshot")) {
      socket.send("{}");
      String message = socket.read();
      do {
        assertTrue(message.startsWith("{\"result\":{") && message.contains("\"blob\""), message);
        message = socket.read();
      } while (message.startsWith("{"));
      assertEquals("close 1000", message);
    }
  }

  /** Writes more than the socket buffers hold, so that the watcher blocks and has to catch up. */
  @Test
  void slowReaderLosesNoEvent() throws Exception {
    try (RawWebSocket socket = open("/v3/watch")) {
      socket.send("{\"create_request\":{\"key\":\"Yg==\"}}");
      assertEquals(CREATED, read(socket));
      ByteString value = ByteString.copyFrom(new byte[256 * 1024]);
      long next = put("b", value);
      long last = next;
      for (int i = 0; i < 31; i++) {
        last = put("b", value);
      }
      while (next <= last) {
        Matcher event = Pattern.compile("\"mod_revision\":\"(\\d+)\"").matcher(socket.read());
        while (event.find()) {
          assertEquals(next++, Long.parseLong(event.group(1)));
        }
      }
    }
  }
}
