package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.http.ServerHttpResponse;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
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
  private static final int POOL_BYTES = 2_000_000;

  // Each test opens the server with its own limits.
  @SuppressWarnings("NullAway.Init")
  private TestTransportServer server;

  private void open(Duration headers, Duration idle) throws Exception {
    server =
        TestTransportServer.open(
            new TransportLimits(POOL_BYTES, MAX_INBOUND_BYTES, 1000),
            new TransportConfig.Timeouts(NEVER, headers, idle));
  }

  @AfterEach
  void close() {
    server.close();
    assertEquals(0, inboundBytes());
  }

  private long inboundBytes() {
    return server.transport.pool().usedBytes() + server.transport.pool().usedBufferBytes();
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
  void largestIncompleteBodyLosesItsConnection() throws Exception {
    open(NEVER, NEVER);
    try (Socket large = connect(post("Content-Length: 1500001") + "x".repeat(1_500_000))) {
      awaitInboundBytes(1_500_000);
      String chunks = ("ea60\r\n" + "x".repeat(60_000) + "\r\n").repeat(10) + "0\r\n\r\n";
      try (Socket smaller = connect(post("Transfer-Encoding: chunked") + chunks)) {
        readUntil(smaller, "hello []");
      }
      try {
        assertEquals("", readResponse(large));
      } catch (SocketException closedWithUnreadBytes) {
        assertEquals("Connection reset", closedWithUnreadBytes.getMessage());
      }
    }
  }

  @Test
  void largestIncompleteHeaderLosesItsConnection() throws Exception {
    open(NEVER, NEVER);
    String start = "GET /hello HTTP/1.1\r\nHost: a\r\nX: ";
    try (Socket large = connect(start + "x".repeat(300_000))) {
      while (server.transport.pool().usedBufferBytes() < 300_000) {
        Thread.onSpinWait();
      }
      try (Socket smaller = connect(start + "x".repeat(120_000))) {
        assertEquals("", readResponse(large));
        send(smaller, "\r\n\r\n");
        readUntil(smaller, "hello []");
      }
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
  void incompleteHeadersTimeOut() throws Exception {
    open(SOON, NEVER);
    String late = "HTTP/1.1 408 Request Timeout\r\n408 Request Timeout";
    for (String start : List.of("GET /hel", "GET /hello HTTP/1.1\r\nHost: a\r\nX: ")) {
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
  void bodyMayTakeAnyTime() throws Exception {
    open(SOON, SOON);
    try (Socket declared = connect(post("Content-Length: 4") + "xxx");
        Socket chunked = connect(post("Transfer-Encoding: chunked") + "3\r\nxxx\r\n")) {
      // Two timeouts pass meanwhile.
      for (int i = 0; i < 2; i++) {
        try (Socket late = connect("GET /hel")) {
          readUntil(late, "408");
        }
      }
      send(declared, "x");
      send(chunked, "0\r\n\r\n");
      readUntil(declared, "200 OK");
      readUntil(chunked, "200 OK");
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
