package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.transport.TestTransportServer.Wire;
import java.io.OutputStream;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(30)
@ParameterizedClass
@EnumSource
@Tag("slow")
final class HttpTransportTest {
  private final Wire wire;
  private TestTransportServer server;

  HttpTransportTest(Wire wire) {
    this.wire = wire;
  }

  @BeforeEach
  void open() throws Exception {
    server = TestTransportServer.open(wire);
  }

  @AfterEach
  void close() {
    server.close();
  }

  private HttpResponse<String> get(HttpClient.Version version, String path) throws Exception {
    return server
        .http(version)
        .send(
            HttpRequest.newBuilder(server.uri(path)).build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Sends a raw request and reads until the server closes the connection. */
  private String exchange(String request) throws Exception {
    try (Socket socket = server.connect("http/1.1")) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
  }

  @Test
  void http1AndGrpcShareThePort() throws Exception {
    HttpResponse<String> response = get(HttpClient.Version.HTTP_1_1, "/hello?name=a%20b&name=c");
    assertEquals(200, response.statusCode());
    assertEquals("hello [a b, c]", response.body());
    assertEquals("*", response.headers().firstValue("access-control-allow-origin").orElseThrow());
    assertEquals(404, get(HttpClient.Version.HTTP_1_1, "/nothing").statusCode());
    ManagedChannel channel = server.client().build();
    BytesValue message = BytesValue.of(ByteString.copyFromUtf8("x"));
    assertEquals(
        message,
        ClientCalls.blockingUnaryCall(
            channel, TestTransportServer.ECHO, CallOptions.DEFAULT, message));
    TestTransportServer.stop(channel);
  }

  @Test
  void handlesUnusualRequestTargets() throws Exception {
    assertEquals("HTTP/1.1 400 Bad Request", statusLine("GET /%zz HTTP/1.1"));
    assertEquals("HTTP/1.1 400 Bad Request", statusLine("GET /hello?a=%z HTTP/1.1"));
    assertEquals("HTTP/1.1 400 Bad Request", statusLine("GET /hello%2 HTTP/1.1"));
    assertEquals("HTTP/1.1 200 OK", statusLine("GET /hell%6f HTTP/1.1"));
    assertEquals("HTTP/1.1 200 OK", statusLine("GET http://any.host:1/hello?name=a HTTP/1.1"));
    assertEquals("HTTP/1.1 404 Not Found", statusLine("GET http://any.host HTTP/1.1"));
  }

  private String statusLine(String request) throws Exception {
    return exchange(request + "\r\nHost: a\r\nConnection: close\r\n\r\n")
        .lines()
        .findFirst()
        .orElseThrow();
  }

  private static void assertRejected(String status, String text, String response) {
    assertTrue(response.startsWith("HTTP/1.1 " + status + "\r\n"), response);
    assertTrue(response.toLowerCase(Locale.ROOT).contains("connection: close"), response);
    assertTrue(response.endsWith("\r\n\r\n" + text), response);
  }

  /** Go, and therefore etcd, allows 1 MiB for the request line and headers. */
  @Test
  void acceptsHeadersUpToOneMebibyte() throws Exception {
    String close = "Host: a\r\nConnection: close\r\n";
    String large = "X: " + "x".repeat(1_000_000) + "\r\n";
    assertTrue(
        exchange("GET /hello HTTP/1.1\r\n" + close + large + "\r\n")
            .startsWith("HTTP/1.1 200 OK\r\n"));
    assertRejected(
        "431 Request Header Fields Too Large",
        "431 Request Header Fields Too Large",
        exchange("GET /hello HTTP/1.1\r\n" + close + large + large + "\r\n"));
    assertRejected(
        "431 Request Header Fields Too Large",
        "431 Request Header Fields Too Large",
        exchange("GET /hello?name=" + "x".repeat(2_000_000) + " HTTP/1.1\r\n" + close + "\r\n"));
  }

  @Test
  void http11RequiresHostHeader() throws Exception {
    String get = "GET /hello HTTP/1.1\r\n";
    String missing = "400 Bad Request: missing required Host header";
    assertRejected("400 Bad Request", missing, exchange(get + "\r\n"));
    assertRejected(
        "400 Bad Request", "400 Bad Request", exchange(get + "Host: a\r\nHost: b\r\n\r\n"));
    assertRejected(
        "400 Bad Request",
        "400 Bad Request: malformed Host header",
        exchange(get + "Host: a b\r\n\r\n"));
    assertTrue(exchange("GET /hello HTTP/1.0\r\n\r\n").startsWith("HTTP/1.1 200 OK\r\n"));
    assertTrue(
        exchange(get + "Host: \r\nConnection: close\r\n\r\n").startsWith("HTTP/1.1 200 OK\r\n"));
    // Responses stay in order even if the second request is rejected immediately.
    String both = exchange(get + "Host: [::1]:80\r\n\r\n" + get + "\r\n");
    assertTrue(both.startsWith("HTTP/1.1 200 OK\r\n"), both);
    assertTrue(both.endsWith(missing), both);
  }

  /** A client that half-closes right after its requests still gets its responses. */
  @Test
  void halfClosedClientGetsItsResponses() throws Exception {
    String get = "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n";
    for (String requests : List.of(get, get + get, "")) {
      try (Socket socket = server.connect("http/1.1")) {
        socket.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
        socket.shutdownOutput();
        String all = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        int responses = requests.length() / get.length();
        assertEquals(responses + 1, all.split("HTTP/1.1 200 OK\r\n", -1).length, all);
        assertEquals(responses + 1, all.split("hello \\[\\]", -1).length, all);
      }
    }
  }

  /**
   * The JDK's client requests an upgrade to h2c and continues with HTTP/1.1 if the server ignores
   * it.
   */
  @Test
  void h2cUpgradeIsIgnored() throws Exception {
    HttpResponse<String> response = get(HttpClient.Version.HTTP_2, "/hello");
    // With TLS there is no upgrade; ALPN selects HTTP/2 during the handshake.
    assertEquals(
        wire == Wire.PLAIN ? HttpClient.Version.HTTP_1_1 : HttpClient.Version.HTTP_2,
        response.version());
    assertEquals("hello []", response.body());
  }

  @Test
  void pipelinedResponsesKeepRequestOrder() throws Exception {
    String all =
        exchange(
            "GET /hello?name=1 HTTP/1.1\r\nHost: a\r\n\r\n"
                + "OPTIONS /hello HTTP/1.1\r\nHost: a\r\n\r\n"
                + "GET /hello?name=3 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    assertTrue(
        all.indexOf("hello [1]") > 0 && all.indexOf("hello [1]") < all.indexOf("hello [3]"), all);
    assertEquals(4, all.split("HTTP/1.1 200 OK", -1).length);
  }

  @Test
  void requestInSingleBytesIsUnderstood() throws Exception {
    try (Socket socket = server.connect("http/1.1")) {
      socket.setTcpNoDelay(true);
      OutputStream out = socket.getOutputStream();
      for (byte b :
          "GET /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
              .getBytes(StandardCharsets.US_ASCII)) {
        out.write(b);
        out.flush();
      }
      String all = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      assertTrue(all.startsWith("HTTP/1.1 200 OK\r\n"), all);
    }
  }

  @Test
  void sendsSettingsBeforeFirstRequest() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      Http2FrameClient.Frame first = client.read();
      assertEquals(Http2FrameClient.SETTINGS, first.type());
      assertEquals(0, first.flags());
    }
  }

  /** A non-gRPC request over HTTP/2 with prior knowledge reaches the HTTP handler. */
  @Test
  void servesHttp2WithPriorKnowledge() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      // :method GET, :scheme http, :path /hello, :authority a
      byte[] block = {
        (byte) 0x82, (byte) 0x86, 0x04, 6, '/', 'h', 'e', 'l', 'l', 'o', 0x01, 1, 'a'
      };
      client.write(
          Http2FrameClient.HEADERS,
          Http2FrameClient.END_HEADERS | Http2FrameClient.END_STREAM,
          1,
          block);
      assertEquals("hello []", client.read(Http2FrameClient.DATA).payload().toStringUtf8());
    }
  }

  @Test
  void responseToAResetHttp2StreamLeavesTheConnectionUsable() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      getOverHttp2(client, 1, "/slow");
      var late = server.pendingHttpResponses.take();
      client.write(Http2FrameClient.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
      client.ping(1);
      client.read(Http2FrameClient.PING);
      late.complete(ServerHttpResponse.text(200, "late"));
      getOverHttp2(client, 3, "/hello");
      assertEquals("hello []", client.read(Http2FrameClient.DATA).payload().toStringUtf8());
    }
    server.close();
    assertEquals(0, server.transport.pool().usedBytes());
  }

  @Test
  void http2ResponseLargerThanTheWindowArrivesWhole() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      getOverHttp2(client, 1, "/slow");
      server.pendingHttpResponses.take().complete(ServerHttpResponse.text(200, "x".repeat(99_999)));
      int received = 0;
      while (received < 65_535) {
        received += client.read(Http2FrameClient.DATA).payload().size();
      }
      assertEquals(65_535, received);
      client.write(Http2FrameClient.WINDOW_UPDATE, 0, 0, new byte[] {0, 1, 0, 0});
      client.write(Http2FrameClient.WINDOW_UPDATE, 0, 1, new byte[] {0, 1, 0, 0});
      Http2FrameClient.Frame data;
      do {
        data = client.read(Http2FrameClient.DATA);
        received += data.payload().size();
      } while (data.flags() != Http2FrameClient.END_STREAM);
      assertEquals(99_999, received);
    }
  }

  private static void getOverHttp2(Http2FrameClient client, int stream, String path)
      throws Exception {
    client.openStream(
        stream, new DefaultHttp2Headers().method("GET").scheme("http").authority("a").path(path));
    client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, stream, new byte[0]);
  }

  @Test
  void firstSettingsAreFinal() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      assertTrue(client.read().payload().size() > 0);
      assertEquals(Http2FrameClient.ACK, client.read(Http2FrameClient.SETTINGS).flags());
    }
  }
}
