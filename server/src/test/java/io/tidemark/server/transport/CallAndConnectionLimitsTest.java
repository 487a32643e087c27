package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.flow.Upload;
import io.tidemark.server.http.ServerHttpResponse;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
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

  private static final long MAX_BYTES = 1 << 20;

  private TestTransportServer server;

  @BeforeEach
  void open() throws Exception {
    server =
        TestTransportServer.open(
            new TransportLimits(MAX_BYTES, 1 << 20, 3), TransportConfig.Timeouts.defaults());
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
    return server.transport.pool().usedBytes() - ClientConnection.HEAP_BYTES;
  }

  private static void awaitClose(Http2FrameClient client) {
    IOException closed = assertThrows(IOException.class, () -> client.read(-1));
    assertFalse(closed instanceof SocketTimeoutException);
  }

  /** If a client never half-closes its call, the server retains the request indefinitely. */
  @Test
  void completeRequestsCountUntilCallEnds() throws Exception {
    byte[] message = ByteBuffer.allocate(10_005).put((byte) 0).putInt(10_000).array();
    long retainedBytes =
        CALL_BYTES
            - "Stream".length()
            + CallKind.REQUEST_BYTES
            + message.length
            + Upload.CHUNK_OVERHEAD_BYTES
            - Upload.INCLUDED_BYTES;
    Http2Headers headers =
        headers("/" + TestTransportServer.ECHO.getFullMethodName(), "application/grpc");
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      for (int calls = 1; calls <= 3; calls++) {
        client.openStream(2 * calls - 1, headers);
        client.write(Http2FrameClient.DATA, 0, 2 * calls - 1, message);
        awaitCallBytes(calls * retainedBytes);
      }
      client.write(Http2FrameClient.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
      awaitCallBytes(2 * retainedBytes);
      client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, 3, new byte[0]);
      awaitCallBytes(retainedBytes);
    }
    awaitCallBytes(-ClientConnection.HEAP_BYTES);
  }

  @Test
  void messageSentByteByByteIsNotTreatedAsSmall() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(1, headers(STREAM, "application/grpc"));
      client.write(
          Http2FrameClient.DATA, 0, 1, ByteBuffer.allocate(5).put((byte) 0).putInt(10_000).array());
      for (int i = 0; i < 2048; i++) {
        client.write(Http2FrameClient.DATA, 0, 1, new byte[1]);
      }
      awaitCallBytes(
          CALL_BYTES
              + CallKind.REQUEST_BYTES
              + 2053
              + 2049 * Upload.CHUNK_OVERHEAD_BYTES
              - Upload.INCLUDED_BYTES);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"application/grpc", "text/plain"})
  void connectionWithEndlessStreamsIsTheOnlyOneToBeClosed(String contentType) throws Exception {
    try (Http2FrameClient modest = Http2FrameClient.connect(server);
        Http2FrameClient greedy = Http2FrameClient.connect(server)) {
      modest.openStream(1, headers(STREAM, "application/grpc"));
      server.streams.take();
      assertThrows(
          IOException.class,
          () -> {
            for (int stream = 1; true; stream += 2) {
              greedy.openStream(stream, headers(STREAM, contentType));
            }
          });
      awaitCallBytes(CALL_BYTES);
      assertTrue(server.streams.size() < MAX_BYTES / CALL_BYTES);
      modest.ping(1);
      assertTrue(modest.read(Http2FrameClient.PING).isPingAck());
    }
  }

  @Test
  void http1RequestsCountUntilResponseIsSent() throws Exception {
    try (Socket socket = connect()) {
      send(socket, "GET /slow HTTP/1.1\r\nHost: a\r\nJunk: " + "x".repeat(4000) + "\r\n\r\n");
      var response = server.pendingHttpResponses.take();
      long requestBytes = CallKind.HTTP_HEAP_BYTES + "/slowHostaJunk".length() + 4000;
      assertTrue(openCallBytes() >= requestBytes);
      response.complete(ServerHttpResponse.text(200, "at last"));
      readUntil(socket, "at last");
      // The bytes are released after the response is written, so the client may see it first.
      while (openCallBytes() >= CallKind.HTTP_HEAP_BYTES) {
        Thread.onSpinWait();
      }
    }
  }

  @Test
  void newConnectionIsServedWhenThePoolIsFull() throws Exception {
    ConnectionMemory others = server.hold(MAX_BYTES);
    try (Socket socket = connect()) {
      get(socket, "");
    }
    assertTrue(others.isClosed());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void connectionsOfOneClientCountTogether(boolean loggedIn) throws Exception {
    server.authEnabled = true;
    try (Http2FrameClient root = Http2FrameClient.connect(server);
        Http2FrameClient first = Http2FrameClient.connect(server);
        Http2FrameClient second = Http2FrameClient.connect(server)) {
      // The last call overfills the pool. The connection of root is the largest.
      long calls = (MAX_BYTES - 3 * ClientConnection.HEAP_BYTES) / CALL_BYTES + 1;
      openStreams(root, "root", 50);
      openStreams(first, loggedIn ? "noisy" : null, 40);
      openStreams(second, loggedIn ? "noisy" : null, calls - 90);
      awaitClose(first);
      root.ping(1);
      assertTrue(root.read(Http2FrameClient.PING).isPingAck());
    }
  }

  private void openStreams(Http2FrameClient client, @Nullable String user, long count)
      throws Exception {
    for (int i = 0; i < count; i++) {
      Http2Headers headers = headers(STREAM, "application/grpc");
      client.openStream(2 * i + 1, user == null ? headers : headers.add("authorization", user));
      server.streams.take();
    }
  }

  private void awaitCallBytes(long bytes) throws InterruptedException {
    while (openCallBytes() != bytes) {
      if (Thread.interrupted()) {
        throw new InterruptedException("" + openCallBytes());
      }
      Thread.onSpinWait();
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
              + CallKind.REQUEST_BYTES
              + 1005
              + 2 * Upload.CHUNK_OVERHEAD_BYTES
              - Upload.INCLUDED_BYTES);
      client.write(Http2FrameClient.DATA, 0, 1, Arrays.copyOfRange(message, 1000, message.length));
      awaitCallBytes(CALL_BYTES + CallKind.REQUEST_BYTES);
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
      while (server.transport.connectionQuota().rejections() < 2) {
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
            new TransportLimits(1 << 20, 1 << 20, 19), TransportConfig.Timeouts.defaults());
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
