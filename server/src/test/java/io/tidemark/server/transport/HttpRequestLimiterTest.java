package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.tidemark.server.http.ServerHttpResponse;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory and time limits on partially received HTTP requests. */
@Timeout(30)
final class HttpRequestLimiterTest {
  private static final Duration NEVER = Duration.ofHours(1);
  private static final Duration SOON = Duration.ofMillis(200);
  private static final int MAX_INBOUND_BYTES = 400_000;
  private static final int POOL_BYTES = 500_000;
  private static final String TOO_MANY =
      "HTTP/1.1 429 Too Many Requests\r\netcdserver: too many requests; retry later";

  // Each test opens the server with its own limits.
  @SuppressWarnings("NullAway.Init")
  private TestTransportServer server;

  private void open(Duration request, Duration idle) throws Exception {
    server =
        TestTransportServer.open(
            TestTransportServer.limits(POOL_BYTES, MAX_INBOUND_BYTES, 1000),
            new TransportConfig.Timeouts(NEVER, request, idle));
  }

  @AfterEach
  void close() {
    server.close();
    assertEquals(0, inboundBytes());
  }

  private long inboundBytes() {
    return server.transport.limiters().inboundBytes().usedBytes()
        + server.transport.limiters().pool().shortLivedBytes();
  }

  private Socket connect(String start) throws Exception {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    send(socket, start);
    return socket;
  }

  private static void send(Socket socket, String text) throws Exception {
    OutputStream out = socket.getOutputStream();
    out.write(text.getBytes(StandardCharsets.US_ASCII));
    out.flush();
  }

  private static String post(String length) {
    return "POST /hello HTTP/1.1\r\nHost: a\r\n" + length + "\r\n\r\n";
  }

  private void awaitInboundBytes(long bytes) throws InterruptedException {
    while (inboundBytes() < bytes) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Thread.onSpinWait();
    }
  }

  /**
   * Reads until the connection closes, and returns the status line and the last line of the
   * response.
   */
  private static String readResponse(Socket socket) throws Exception {
    List<String> lines =
        new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
            .lines()
            .toList();
    return lines.isEmpty() ? "" : lines.get(0) + "\r\n" + lines.get(lines.size() - 1);
  }

  private static void readUntil(Socket socket, String end) throws Exception {
    InputStream in = socket.getInputStream();
    StringBuilder all = new StringBuilder();
    while (all.indexOf(end) < 0) {
      int next = in.read();
      assertTrue(next >= 0, all.toString());
      all.append((char) next);
    }
  }

  @Test
  void rejectsBodyBeyondRemainingBudget() throws Exception {
    open(NEVER, NEVER);
    String body = "x".repeat(120_000);
    try (Socket first = connect(post("Content-Length: 120001") + body);
        Socket second = connect(post("Content-Length: 120001") + body)) {
      awaitInboundBytes(240_000);
      try (Socket third = connect(post("Content-Length: 230000") + "x".repeat(230_000))) {
        assertEquals(TOO_MANY, readResponse(third));
      }
      // Small requests still pass, and completing a request frees its capacity.
      try (Socket small = connect(post("Connection: close\r\nContent-Length: 1") + "x")) {
        assertEquals("HTTP/1.1 200 OK\r\nhello []", readResponse(small));
      }
      send(first, "x");
      readUntil(first, "hello []");
      String close = "Connection: close\r\nContent-Length: 200000";
      try (Socket third = connect(post(close) + "x".repeat(200_000))) {
        assertEquals("HTTP/1.1 200 OK\r\nhello []", readResponse(third));
      }
      send(second, "x");
      readUntil(second, "hello []");
      assertEquals(0, server.transport.limiters().inboundBytes().usedBytes());
    }
  }

  @Test
  void rejectsChunksBeyondBudget() throws Exception {
    open(NEVER, NEVER);
    try (Socket first = connect(post("Content-Length: 300001") + "x".repeat(300_000))) {
      awaitInboundBytes(300_000);
      String chunk = "ea60\r\n" + "x".repeat(60_000) + "\r\n";
      try (Socket second = connect(post("Transfer-Encoding: chunked") + chunk.repeat(3))) {
        assertEquals(TOO_MANY, readResponse(second));
      }
      send(first, "x");
      readUntil(first, "hello []");
    }
  }

  @Test
  void bufferedBytesNeverExceedBudget() throws Exception {
    open(NEVER, NEVER);
    try (Socket head = connect("GET /hello HTTP/1.1\r\nHost: a\r\nX: " + "x".repeat(300_000))) {
      awaitInboundBytes(300_000);
      for (int i = 0; i < 20; i++) {
        try (Socket another = connect("GET /hello HTTP/1.1\r\nX: " + "x".repeat(120_000))) {
          assertEquals(TOO_MANY, readResponse(another));
        }
      }
      assertTrue(server.transport.limiters().inboundBytes().usedBytes() <= MAX_INBOUND_BYTES);
    }
  }

  @Test
  void rejectsOversizedContentLengthBeforeReadingBody() throws Exception {
    open(NEVER, NEVER);
    String rejection = "HTTP/1.1 413 Request Entity Too Large\r\n413 Request Entity Too Large";
    try (Socket client = connect(post("Content-Length: 100000000"))) {
      assertEquals(rejection, readResponse(client));
    }
  }

  @Test
  void incompleteRequestsTimeOut() throws Exception {
    open(SOON, NEVER);
    String late = "HTTP/1.1 408 Request Timeout\r\n408 Request Timeout";
    for (String start :
        List.of(
            "GET /hel",
            "GET /hello HTTP/1.1\r\nHost: a\r\nX: ",
            post("Content-Length: 10") + "xxx",
            post("Transfer-Encoding: chunked") + "3\r\nxxx\r\n")) {
      try (Socket client = connect(start)) {
        assertEquals(late, readResponse(client));
      }
    }
    // The timeout also applies to the second request on a connection.
    try (Socket client = connect("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n")) {
      readUntil(client, "hello []");
      send(client, "GET /hel");
      assertEquals(late, readResponse(client));
    }
  }

  @Test
  void incompleteHttp2RequestsTimeOut() throws Exception {
    open(SOON, NEVER);
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(
          1,
          new DefaultHttp2Headers()
              .method("POST")
              .scheme("http")
              .path("/hello")
              .authority("a")
              .add("content-type", "text/plain"));
      client.write(Http2FrameClient.DATA, 0, 1, new byte[10]);
      var rejection = client.read(Http2FrameClient.HEADERS);
      assertEquals("408", client.decodeHeaders(rejection).status().toString());
    }
  }

  @Test
  void idleConnectionsAreClosed() throws Exception {
    open(NEVER, SOON);
    try (Socket client = connect("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n")) {
      readUntil(client, "hello []");
      assertEquals("", readResponse(client));
    }
  }

  @Test
  void requestBeingHandledDoesNotTimeOut() throws Exception {
    open(SOON, SOON);
    try (Socket slow = connect("GET /slow HTTP/1.1\r\nHost: a\r\n\r\n")) {
      var response = server.pendingHttpResponses.take();
      // Meanwhile, several later requests time out, which shows that the timeout has elapsed.
      for (int i = 0; i < 3; i++) {
        try (Socket late = connect("GET /hel")) {
          assertEquals("HTTP/1.1 408 Request Timeout\r\n408 Request Timeout", readResponse(late));
        }
      }
      response.complete(ServerHttpResponse.text(200, "at last"));
      readUntil(slow, "at last");
    }
  }
}
