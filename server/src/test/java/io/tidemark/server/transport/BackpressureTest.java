package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.transport.limits.RequestAdmission;
import io.tidemark.server.transport.limits.TransportLimits;
import java.io.ByteArrayInputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that large requests wait before any is rejected. The server has capacity for one large
 * request and a few waiting ones.
 */
@Timeout(60)
@Tag("slow")
final class BackpressureTest {
  private static final int LARGE_BYTES = 1_000_000;
  private static final BytesValue LARGE = BytesValue.of(ByteString.copyFrom(new byte[LARGE_BYTES]));
  private static final BytesValue SMALL = BytesValue.of(ByteString.copyFrom(new byte[60_000]));
  private static final int WINDOW_BYTES = RequestAdmission.WINDOW_BYTES;
  private static final byte[] PREFIX =
      ByteBuffer.allocate(5).put((byte) 0).putInt(LARGE_BYTES).array();

  private final TestTransportServer server =
      TestTransportServer.open(
          new TransportLimits(64 << 20, 2 * LARGE_BYTES, LARGE_BYTES, 1 << 30, 0, 100),
          TransportConfig.Timeouts.defaults());
  private final Budget requests = server.transport.limiters().requestBytes();
  private final ManagedChannel channel = server.client().build();

  BackpressureTest() throws Exception {}

  @AfterEach
  void close() {
    TestTransportServer.stop(channel);
    server.close();
    assertEquals(0, requests.usedBytes());
    assertEquals(0, requests.waiters());
  }

  @Test
  void largeCallsWaitAndSmallOnesPass() throws Exception {
    Future<BytesValue> first = call(TestTransportServer.NEVER, LARGE);
    Responder pendingReply = server.pendingReplies.take();
    List<Future<BytesValue>> waiting =
        List.of(call(TestTransportServer.ECHO, LARGE), call(TestTransportServer.ECHO, LARGE));
    await(() -> requests.waiters() == 2);

    BytesValue small = BytesValue.of(ByteString.copyFrom(new byte[60_000]));
    assertEquals(small, call(TestTransportServer.ECHO, small).get());

    pendingReply.sendAndClose(CompositeMessage.of(small.toByteString()));
    assertEquals(small, first.get());
    for (Future<BytesValue> call : waiting) {
      assertEquals(LARGE, call.get());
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
    // The stream stays open, but holds nothing for which another client's request would wait.
    assertEquals(0, requests.usedBytes());
  }

  @Test
  void aDeclaredLengthReservesNothing() throws Exception {
    try (Http2FrameClient grpc = Http2FrameClient.connect(server);
        Http2FrameClient http = Http2FrameClient.connect(server)) {
      for (int stream = 1; stream < 10; stream += 2) {
        grpc.openStream(
            stream, post("/" + TestTransportServer.ECHO.getFullMethodName(), "application/grpc"));
        grpc.write(Http2FrameClient.DATA, 0, stream, PREFIX);
        http.openStream(stream, post("/hello", "text/plain").addInt("content-length", LARGE_BYTES));
      }
      for (Http2FrameClient client : List.of(grpc, http)) {
        client.ping(1);
        client.read(Http2FrameClient.PING);
      }
      assertEquals(0, requests.usedBytes());
      assertEquals(LARGE, call(TestTransportServer.ECHO, LARGE).get());
    }
  }

  /** This client never acknowledges the lower settings, so each paused request holds 64 KiB. */
  @Test
  void tooManyWaitersAreRejectedWithoutDisplacingOtherRequests() throws Exception {
    var unused = call(TestTransportServer.NEVER, LARGE);
    Responder pendingReply = server.pendingReplies.take();
    Future<BytesValue> waiting;
    try (Http2FrameClient hostile = Http2FrameClient.connect(server)) {
      for (int stream = 1; stream < 1500; stream += 2) {
        hostile.openStream(
            stream, post("/" + TestTransportServer.ECHO.getFullMethodName(), "application/grpc"));
        hostile.write(Http2FrameClient.DATA, 0, stream, PREFIX);
        send(hostile, stream, WINDOW_BYTES - PREFIX.length);
      }
      assertEquals(
          "14",
          hostile
              .decodeHeaders(hostile.read(Http2FrameClient.HEADERS))
              .get("grpc-status")
              .toString());
      assertEquals(SMALL, call(TestTransportServer.ECHO, SMALL).get());
      waiting = call(TestTransportServer.ECHO, LARGE);
      assertEquals(SMALL, call(TestTransportServer.ECHO, SMALL).get());
    }
    pendingReply.sendAndClose(CompositeMessage.of(ByteString.EMPTY));
    assertEquals(LARGE, waiting.get());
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
    var first = http.sendAsync(sized, BodyHandlers.ofString());
    var pendingReply = server.pendingHttpResponses.take();
    var second = http.sendAsync(sized, BodyHandlers.ofString());
    var third = http.sendAsync(chunked, BodyHandlers.ofString());
    await(() -> requests.waiters() == 2);
    assertEquals(0, server.pendingHttpResponses.size());

    pendingReply.complete(ServerHttpResponse.text(200, "done"));
    server.pendingHttpResponses.take().complete(ServerHttpResponse.text(200, "done"));
    server.pendingHttpResponses.take().complete(ServerHttpResponse.text(200, "done"));
    for (var response : List.of(first, second, third)) {
      assertEquals("done", response.get().body());
    }
  }

  /** The waiting stream alone fills HTTP/2's default connection window. */
  @Test
  void aWaitingHttp2BodyDoesNotBlockTheAdmittedOne() throws Exception {

    TransportLimits limits = new TransportLimits(1 << 30, 1 << 30, WINDOW_BYTES, 1 << 30, 0, 100);
    try (TestTransportServer tight =
            TestTransportServer.open(limits, TransportConfig.Timeouts.defaults());
        Http2FrameClient client = Http2FrameClient.connect(tight)) {
      for (int stream : List.of(1, 3)) {
        client.openStream(
            stream, post("/hello", "text/plain").addInt("content-length", LARGE_BYTES));
        send(client, stream, WINDOW_BYTES);
      }
      await(() -> tight.transport.limiters().requestBytes().waiters() == 1);
      sendBody(client, 1, LARGE_BYTES - WINDOW_BYTES);
      sendBody(client, 3, LARGE_BYTES - WINDOW_BYTES);
    }
  }

  /** Sends the remainder of a body as the stream's window allows, and expects status 200. */
  private static void sendBody(Http2FrameClient client, int stream, int bytes) throws Exception {
    int credit = 0;
    for (int left = bytes; left > 0; ) {
      while (credit == 0) {
        Http2FrameClient.Frame update = client.read(Http2FrameClient.WINDOW_UPDATE);
        if (update.stream() != 0) {
          assertEquals(stream, update.stream());
          credit = update.payload().asReadOnlyByteBuffer().getInt();
        }
      }
      int part = Math.min(left, credit);
      send(client, stream, part);
      credit -= part;
      left -= part;
    }
    client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, stream, new byte[0]);
    Http2FrameClient.Frame response = client.read(Http2FrameClient.HEADERS);
    assertEquals(stream, response.stream());
    assertEquals("200", client.decodeHeaders(response).status().toString());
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

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Thread.yield();
    }
  }
}
