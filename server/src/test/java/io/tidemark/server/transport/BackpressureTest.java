package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.flow.Upload;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.testing.Conditions;
import java.io.ByteArrayInputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that large requests take turns. The server admits one at a time. */
@Timeout(60)
@Tag("slow")
final class BackpressureTest {
  private static final int LARGE_BYTES = 1_000_000;
  private static final BytesValue LARGE = BytesValue.of(ByteString.copyFrom(new byte[LARGE_BYTES]));
  private static final int WINDOW_BYTES = Upload.WINDOW_BYTES;
  private static final byte[] PREFIX =
      ByteBuffer.allocate(5).put((byte) 0).putInt(LARGE_BYTES).array();

  private final TestTransportServer server =
      TestTransportServer.open(
          new TransportLimits(12 << 20, 1 << 30, 100), TransportConfig.Timeouts.defaults());
  private final MemoryPool pool = server.transport.pool();
  private final ManagedChannel channel = server.client().build();

  BackpressureTest() throws Exception {}

  @AfterEach
  void close() {
    TestTransportServer.stop(channel);
    server.close();
    assertEquals(0, pool.usedBytes());
    assertEquals(0, pool.waitingRequests());
  }

  @Test
  void largeCallsWaitAndSmallOnesPass() throws Exception {
    List<Future<BytesValue>> large = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      large.add(call(TestTransportServer.NEVER, LARGE));
    }
    Conditions.await(() -> server.pendingReplies.size() >= 3);

    BytesValue small = BytesValue.of(ByteString.copyFrom(new byte[60_000]));
    assertEquals(small, call(TestTransportServer.ECHO, small).get());
    assertTrue(server.pendingReplies.size() <= 6, "half of the pool has room for six");

    for (int i = 0; i < large.size(); i++) {
      server.pendingReplies.take().sendAndClose(small.toByteString());
    }
    for (Future<BytesValue> call : large) {
      assertEquals(small, call.get());
    }
  }

  @Test
  void aStreamSendsLargeMessagesOneAfterAnother() throws Exception {
    BlockingQueue<BytesValue> echoes = new LinkedBlockingQueue<>();
    var stream = channel.newCall(TestTransportServer.ECHO_STREAM, CallOptions.DEFAULT);
    stream.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(BytesValue message) {
            echoes.add(message);
          }
        },
        new Metadata());
    List<BytesValue> messages =
        List.of(LARGE, BytesValue.getDefaultInstance(), LARGE, justAboveTheWindow(), LARGE);
    stream.request(messages.size());
    messages.forEach(stream::sendMessage);
    for (BytesValue message : messages) {
      assertEquals(message, echoes.take());
    }
    // The stream stays open, but holds nothing for which another request would wait.
    assertEquals(LARGE, call(TestTransportServer.ECHO, LARGE).get());
  }

  @Test
  void clientsThatStopSendingBlockNoOtherAndKeepTheirConnections() throws Exception {
    List<Http2FrameClient> frozen = new ArrayList<>();
    try {
      for (int i = 0; i < 20; i++) {
        Http2FrameClient client = Http2FrameClient.connect(server);
        frozen.add(client);
        client.openStream(
            1, post("/" + TestTransportServer.ECHO.getFullMethodName(), "application/grpc"));
        client.write(Http2FrameClient.DATA, 0, 1, PREFIX);
        send(client, 1, WINDOW_BYTES - PREFIX.length);
      }
      assertEquals(LARGE, call(TestTransportServer.ECHO, LARGE).get());
      assertEquals(21, server.transport.connectionCount());
    } finally {
      for (Http2FrameClient client : frozen) {
        client.close();
      }
    }
  }

  /** Those that wait have sent more than the connection's window together. */
  @Test
  void waitingHttp2BodiesDoNotBlockTheAdmittedOne() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      for (int stream = 1; stream < 20; stream += 2) {
        client.openStream(
            stream, post("/hello", "text/plain").addInt("content-length", 3 * LARGE_BYTES));
        send(client, stream, WINDOW_BYTES);
      }
      int credit = 0;
      for (int left = 3 * LARGE_BYTES - WINDOW_BYTES; left > 0; ) {
        Http2FrameClient.Frame update = client.read(Http2FrameClient.WINDOW_UPDATE);
        assertTrue(update.stream() <= 3, "only the first two have room");
        if (update.stream() == 1) {
          credit += update.payload().asReadOnlyByteBuffer().getInt();
        }
        int part = Math.min(left, credit);
        send(client, 1, part);
        credit -= part;
        left -= part;
      }
      client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, 1, new byte[0]);
      Http2FrameClient.Frame response = client.read(Http2FrameClient.HEADERS);
      assertEquals("200", client.decodeHeaders(response).status().toString());
    }
  }

  @Test
  void http1BodiesWaitUnread() throws Exception {
    HttpClient http = server.http(HttpClient.Version.HTTP_1_1);
    byte[] body = new byte[LARGE_BYTES];
    HttpRequest sized =
        HttpRequest.newBuilder(server.uri("/slow")).POST(BodyPublishers.ofByteArray(body)).build();
    HttpRequest chunked =
        HttpRequest.newBuilder(server.uri("/slow"))
            .POST(BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body)))
            .build();
    List<Future<HttpResponse<String>>> responses = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      responses.add(http.sendAsync(i % 10 == 9 ? chunked : sized, BodyHandlers.ofString()));
    }
    // Together, they are much larger than the pool.
    Conditions.await(() -> pool.waitingRequests() >= 13);
    assertTrue(server.pendingHttpResponses.size() <= 7);

    for (int i = 0; i < responses.size(); i++) {
      server.pendingHttpResponses.take().complete(ServerHttpResponse.text(200, "done"));
    }
    for (var response : responses) {
      assertEquals("done", response.get().body());
    }
  }

  private static void send(Http2FrameClient client, int stream, int bytes) throws Exception {
    for (int left = bytes; left > 0; left -= 16_384) {
      client.write(Http2FrameClient.DATA, 0, stream, new byte[Math.min(left, 16_384)]);
    }
  }

  private static BytesValue justAboveTheWindow() {
    return BytesValue.of(ByteString.copyFrom(new byte[WINDOW_BYTES]));
  }

  private static Http2Headers post(String path, String contentType) {
    return new DefaultHttp2Headers()
        .method("POST")
        .scheme("http")
        .path(path)
        .authority("a")
        .add("content-type", contentType)
        .add("te", "trailers");
  }

  private Future<BytesValue> call(
      MethodDescriptor<BytesValue, BytesValue> method, BytesValue request) {
    return ClientCalls.futureUnaryCall(channel.newCall(method, CallOptions.DEFAULT), request);
  }
}
