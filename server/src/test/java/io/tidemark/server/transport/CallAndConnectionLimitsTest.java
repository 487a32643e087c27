package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.transport.limits.CallKind;
import io.tidemark.server.transport.limits.ClientConnection;
import io.tidemark.server.transport.limits.RequestAdmission;
import io.tidemark.server.transport.limits.TransportLimits;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits on the memory of open calls and on the number of connections. */
@Timeout(30)
final class CallAndConnectionLimitsTest {
  private static final int FIELD_BYTES = 6000;

  /**
   * The calls that one client may have open. The budget has room for one more, of another client.
   */
  private static final int MAX_CALLS = 9;

  private static final String STREAM = "/" + TestTransportServer.ECHO_STREAM.getFullMethodName();

  /** The bytes charged for one call with {@link #headers}. */
  private static final long CALL_BYTES =
      CallKind.SHORT.heapBytes()
          + bytes(":method", "POST")
          + bytes(":scheme", "http")
          + bytes(":path", STREAM)
          + bytes(":authority", "a")
          + bytes("content-type", "application/grpc")
          + bytes("te", "trailers")
          + bytes("junk", "x".repeat(FIELD_BYTES));

  private static final long MAX_BYTES = (MAX_CALLS + 1) * CALL_BYTES + ClientConnection.HEAP_BYTES;

  private TestTransportServer server;

  @BeforeEach
  void open() throws Exception {
    server =
        TestTransportServer.open(
            TestTransportServer.limits(MAX_BYTES, 1 << 20, 3), TransportConfig.Timeouts.defaults());
  }

  @AfterEach
  void close() {
    server.close();
  }

  private static long bytes(String name, String value) {
    return name.length() + value.length() + 32;
  }

  private static Http2Headers headers(String path, String contentType) {
    return new DefaultHttp2Headers()
        .method("POST")
        .scheme("http")
        .path(path)
        .authority("a")
        .add("content-type", contentType)
        .add("te", "trailers")
        .add("junk", "x".repeat(FIELD_BYTES));
  }

  private long openCallBytes() {
    return server.transport.limiters().pool().shortLivedBytes();
  }

  @Test
  void streamsBeyondBudgetAreRejectedAndReset() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      for (int i = 0; i < MAX_CALLS; i++) {
        client.openStream(2 * i + 1, headers(STREAM, "application/grpc"));
        assertEquals(
            "200", client.decodeHeaders(client.read(Http2FrameClient.HEADERS)).status().toString());
      }
      assertEquals(MAX_CALLS * CALL_BYTES, openCallBytes());
      for (int i = MAX_CALLS; i < 3 * MAX_CALLS; i++) {
        int id = 2 * i + 1;
        client.openStream(id, headers(STREAM, "application/grpc"));
        Http2FrameClient.Frame rejection = client.read(Http2FrameClient.HEADERS);
        assertEquals(id, rejection.stream());
        assertEquals(Http2FrameClient.END_STREAM | Http2FrameClient.END_HEADERS, rejection.flags());
        assertEquals(
            new DefaultHttp2Headers()
                .status("200")
                .add("content-type", "application/grpc")
                .add("grpc-status", "14")
                .add("grpc-message", EtcdError.TOO_MANY_REQUESTS.message()),
            client.decodeHeaders(rejection));
        // Without the reset, the connection would keep the stream while the client leaves its side
        // open.
        Http2FrameClient.Frame reset = client.read(Http2FrameClient.RST_STREAM);
        assertEquals(id, reset.stream());
        assertEquals(ByteString.copyFrom(new byte[4]), reset.payload());
        // Simulates DATA that the client sent before it saw the reset.
        client.write(Http2FrameClient.DATA, 0, id, new byte[100]);
      }
      assertEquals(MAX_CALLS * CALL_BYTES, openCallBytes());
      assertEquals(MAX_CALLS, server.streams.size());
      // Cancelling one stream frees capacity for another.
      client.write(Http2FrameClient.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
      server.streams.take().cancelled.get(10, TimeUnit.SECONDS);
      int next = 6 * MAX_CALLS + 1;
      client.openStream(next, headers(STREAM, "application/grpc"));
      Http2FrameClient.Frame accepted = client.read(Http2FrameClient.HEADERS);
      assertEquals(next, accepted.stream());
      assertEquals(Http2FrameClient.END_HEADERS, accepted.flags());
    }
    server.close();
    assertEquals(0, openCallBytes());
  }

  private void awaitCallBytes(long bytes) throws InterruptedException {
    while (openCallBytes() != bytes) {
      if (Thread.interrupted()) {
        throw new InterruptedException("" + openCallBytes());
      }
      Thread.onSpinWait();
    }
  }

  /** If a client never half-closes its call, the server retains the request indefinitely. */
  @Test
  void completeRequestsCountUntilCallEnds() throws Exception {
    int messageBytes = 10_000;
    long retainedBytes =
        CALL_BYTES
            - "Stream".length()
            + RequestAdmission.PREFIX_BYTES
            + messageBytes
            + RequestAdmission.CHUNK_OVERHEAD_BYTES
            - RequestAdmission.INCLUDED_BYTES;
    // The client's share holds three of these, and the headers of a fourth.
    TransportLimits limits =
        TestTransportServer.limits(ClientConnection.HEAP_BYTES + retainedBytes * 4, 0, 3);
    byte[] message =
        ByteBuffer.allocate(5 + messageBytes).put((byte) 0).putInt(messageBytes).array();
    Http2Headers headers =
        headers("/" + TestTransportServer.ECHO.getFullMethodName(), "application/grpc");
    server.close();
    server = TestTransportServer.open(limits, TransportConfig.Timeouts.defaults());
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      for (int calls = 1; calls <= 3; calls++) {
        client.openStream(2 * calls - 1, headers);
        client.write(Http2FrameClient.DATA, 0, 2 * calls - 1, message);
        awaitCallBytes(calls * retainedBytes);
      }
      client.openStream(7, headers);
      client.write(Http2FrameClient.DATA, 0, 7, message);
      Http2FrameClient.Frame rejection = client.read(Http2FrameClient.HEADERS);
      assertEquals(7, rejection.stream());
      assertEquals(
          EtcdError.TOO_MANY_REQUESTS.message(),
          client.decodeHeaders(rejection).get("grpc-message").toString());
      awaitCallBytes(3 * retainedBytes);
      client.write(Http2FrameClient.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
      awaitCallBytes(2 * retainedBytes);
      client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, 3, new byte[0]);
      awaitCallBytes(retainedBytes);
    }
    awaitCallBytes(0);
  }

  @Test
  void messageSentByteByByteIsNotTreatedAsSmall() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(1, headers(STREAM, "application/grpc"));
      client.decodeHeaders(client.read(Http2FrameClient.HEADERS));
      client.write(
          Http2FrameClient.DATA, 0, 1, ByteBuffer.allocate(5).put((byte) 0).putInt(10_000).array());
      for (int i = 0; i < 2048; i++) {
        client.write(Http2FrameClient.DATA, 0, 1, new byte[1]);
      }
      assertEquals(
          EtcdError.TOO_MANY_REQUESTS.message(),
          client
              .decodeHeaders(client.read(Http2FrameClient.HEADERS))
              .get("grpc-message")
              .toString());
      awaitCallBytes(0);
      server.streams.take().cancelled.get(10, TimeUnit.SECONDS);
      client.ping(1);
      assertTrue(client.read(Http2FrameClient.PING).isPingAck());
    }
  }

  @Test
  void messageOfAStreamCountsUntilItIsComplete() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(1, headers(STREAM, "application/grpc"));
      byte[] message = BytesValue.of(ByteString.copyFrom(new byte[2000])).toByteArray();
      client.write(
          Http2FrameClient.DATA,
          0,
          1,
          ByteBuffer.allocate(5).put((byte) 0).putInt(message.length).array());
      client.write(Http2FrameClient.DATA, 0, 1, Arrays.copyOf(message, 1000));
      awaitCallBytes(
          CALL_BYTES
              + 1005
              + 2 * RequestAdmission.CHUNK_OVERHEAD_BYTES
              - RequestAdmission.INCLUDED_BYTES);
      client.write(Http2FrameClient.DATA, 0, 1, Arrays.copyOfRange(message, 1000, message.length));
      awaitCallBytes(CALL_BYTES);
    }
  }

  @Test
  void otherClientsAreRejectedOnlyWhenTheWholeBudgetIsInUse() throws Exception {
    server.close();
    server =
        TestTransportServer.open(
            TestTransportServer.limits(MAX_BYTES + ClientConnection.HEAP_BYTES, 0, 3),
            TransportConfig.Timeouts.defaults());
    ManagedChannel channel = server.client().build();
    try (Http2FrameClient client = Http2FrameClient.connect(server);
        Http2FrameClient other = Http2FrameClient.connect(server)) {
      for (int i = 0; i < MAX_CALLS; i++) {
        client.openStream(2 * i + 1, headers(STREAM, "application/grpc"));
        server.streams.take();
      }
      other.openStream(1, headers(STREAM, "application/grpc"));
      server.streams.take();
      assertEquals((MAX_CALLS + 1) * CALL_BYTES, openCallBytes());
      StatusRuntimeException rejection =
          assertThrows(
              StatusRuntimeException.class,
              () ->
                  ClientCalls.blockingUnaryCall(
                      channel,
                      TestTransportServer.ECHO,
                      CallOptions.DEFAULT,
                      BytesValue.getDefaultInstance()));
      assertEquals(Status.Code.UNAVAILABLE, rejection.getStatus().getCode());
      assertEquals(EtcdError.TOO_MANY_REQUESTS.message(), rejection.getStatus().getDescription());
    } finally {
      TestTransportServer.stop(channel);
    }
  }

  @Test
  void http2RequestsCountAgainstBudget() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      for (int i = 0; i < MAX_CALLS; i++) {
        client.openStream(2 * i + 1, headers("/hello", "text/plain"));
      }
      client.openStream(2 * MAX_CALLS + 1, headers("/hello", "text/plain").add("more", "x"));
      Http2FrameClient.Frame rejection = client.read(Http2FrameClient.HEADERS);
      while (rejection.stream() != 2 * MAX_CALLS + 1) {
        client.decodeHeaders(rejection);
        rejection = client.read(Http2FrameClient.HEADERS);
      }
      assertEquals("429", client.decodeHeaders(rejection).status().toString());
    }
    server.close();
    assertEquals(0, openCallBytes());
  }

  @Test
  void http1RequestsCountUntilResponseIsSent() throws Exception {
    try (Socket first = connect();
        Socket second = connect()) {
      String head = "GET /slow HTTP/1.1\r\nHost: a\r\nJunk: " + "x".repeat(60_000) + "\r\n\r\n";
      send(first, head);
      var response = server.pendingHttpResponses.take();
      send(second, head);
      assertEquals(
          List.of("HTTP/1.1 429 Too Many Requests", EtcdError.TOO_MANY_REQUESTS.message()),
          firstAndLast(second));
      response.complete(ServerHttpResponse.text(200, "at last"));
      readUntil(first, "at last");
      // The bytes are released after the response is written, so the client may see the response
      // first.
      while (openCallBytes() > 0) {
        Thread.onSpinWait();
      }
    }
  }

  @Test
  void healthProbesBypassExhaustedBudgets() throws Exception {
    server.close();
    server =
        TestTransportServer.open(
            TestTransportServer.limits(4 << 20, 0, 10), TransportConfig.Timeouts.defaults());
    server.exhaustPool();
    try (Http2FrameClient http2 = Http2FrameClient.connect(server)) {
      int stream = 1;
      for (String path : List.of("/livez", "/readyz?verbose", "/health", "/hello")) {
        // This server has no probe handlers: 404 means that the request reached the router.
        String status = path.equals("/hello") ? "429" : "404";
        try (Socket http1 = connect()) {
          send(http1, "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
          assertEquals("HTTP/1.1 " + status, firstAndLast(http1).get(0).substring(0, 12));
        }
        http2.openStream(stream, headers(path, "text/plain").method("GET"));
        http2.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, stream, new byte[0]);
        assertEquals(
            status, http2.decodeHeaders(http2.read(Http2FrameClient.HEADERS)).status().toString());
        stream += 2;
      }
    }
  }

  @Test
  void aConnectionBeyondTheLimitIsServedOneGetAtMost() throws Exception {
    try (Socket first = connect();
        Socket second = connect();
        Socket third = connect()) {
      for (Socket open : List.of(first, second, third)) {
        send(open, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
        readUntil(open, "hello []");
      }
      try (Socket fourth = connect()) {
        assertEquals(-1, fourth.getInputStream().read());
      }
      try (Socket fourth = connect()) {
        send(fourth, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
        assertEquals(List.of("HTTP/1.1 200 OK", "hello []"), firstAndLast(fourth));
      }
      try (Socket fourth = connect()) {
        send(fourth, "POST /hello HTTP/1.1\r\nHost: a\r\n\r\n");
        assertEquals("HTTP/1.1 429 Too Many Requests", firstAndLast(fourth).get(0));
      }
      while (server.transport.rejectedConnections() < 2) {
        Thread.onSpinWait();
      }
      first.close();
      while (server.transport.connectionCount() > 2) {
        Thread.onSpinWait();
      }
      try (Socket fourth = connect()) {
        send(fourth, "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
        readUntil(fourth, "hello []");
      }
    }
  }

  @Test
  void connectionsWithoutAUserReplaceEachOtherAndLockNoUserOut() throws Exception {
    server.close();
    server =
        TestTransportServer.open(
            TestTransportServer.limits(1 << 20, 1 << 20, 19), TransportConfig.Timeouts.defaults());
    server.authEnabled = true;
    List<Socket> sockets = new ArrayList<>();
    try (Socket early = connect()) {
      get(early, "Authorization: root\r\n");
      for (int i = 0; i < 30; i++) {
        sockets.add(connect());
        get(sockets.get(i), "");
        if (i >= 16) {
          assertEquals(-1, sockets.get(i - 16).getInputStream().read());
        }
        while (server.transport.connectionCount() > 17) {
          Thread.onSpinWait();
        }
      }
      sockets.add(connect());
      get(sockets.get(30), "Authorization: root\r\n");
      get(sockets.get(30), "Authorization: root\r\n");
      get(early, "Authorization: root\r\n");
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void streamsOfOneClientOverManyConnectionsLeaveRoomForAnother(boolean loggedIn) throws Exception {
    server.close();
    server =
        TestTransportServer.open(
            TestTransportServer.limits(
                MAX_BYTES + 2L * MAX_CALLS * ClientConnection.HEAP_BYTES + 1000, 1 << 20, 100),
            TransportConfig.Timeouts.defaults());
    List<Http2FrameClient> clients = new ArrayList<>();
    try {
      for (int i = 0; i <= 2 * MAX_CALLS; i++) {
        clients.add(Http2FrameClient.connect(server));
        clients.get(i).read(Http2FrameClient.SETTINGS);
      }
      server.authEnabled = true;
      for (int i = 0; i <= 2 * MAX_CALLS; i++) {
        Http2Headers headers = headers(STREAM, "application/grpc");
        if (i == 2 * MAX_CALLS) {
          assertEquals(MAX_CALLS, server.streams.size());
          headers.add("authorization", "root");
        } else if (loggedIn) {
          headers.add("authorization", "noisy");
        }
        clients.get(i).openStream(1, headers);
        clients.get(i).read(Http2FrameClient.HEADERS);
      }
      assertEquals(MAX_CALLS + 1, server.streams.size());
    } finally {
      for (Http2FrameClient client : clients) {
        client.close();
      }
    }
  }

  @Test
  void callWithAnExpiredTokenReachesItsHandlerWhenTheBudgetIsExhausted() throws Exception {
    server.close();
    server =
        TestTransportServer.open(
            TestTransportServer.limits(4 << 20, 0, 10), TransportConfig.Timeouts.defaults());
    server.exhaustPool();
    server.authEnabled = true;
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(1, headers(STREAM, "application/grpc"));
      assertEquals(
          "14",
          client
              .decodeHeaders(client.read(Http2FrameClient.HEADERS))
              .get("grpc-status")
              .toString());
      client.openStream(3, headers(STREAM, "application/grpc").add("token", "expired"));
      server.streams.take();
    }
  }

  private static void get(Socket socket, String header) throws Exception {
    send(socket, "GET /hello HTTP/1.1\r\nHost: a\r\n" + header + "\r\n");
    readUntil(socket, "hello []");
  }

  private Socket connect() throws Exception {
    return new Socket(InetAddress.getLoopbackAddress(), server.port());
  }

  private static void send(Socket socket, String text) throws Exception {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Reads until the given text has arrived. */
  private static void readUntil(Socket socket, String end) throws Exception {
    InputStream in = socket.getInputStream();
    StringBuilder all = new StringBuilder();
    while (all.indexOf(end) < 0) {
      int next = in.read();
      assertTrue(next >= 0, all.toString());
      all.append((char) next);
    }
  }

  private static List<String> firstAndLast(Socket socket) throws Exception {
    List<String> lines =
        new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
            .lines()
            .toList();
    return List.of(lines.get(0), lines.get(lines.size() - 1));
  }
}
