package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.Int64Value;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.common.flow.Flow;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.transport.limits.CallKind;
import io.tidemark.server.transport.limits.ClientConnection;
import io.tidemark.server.transport.limits.TransportLimits;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a client's backlog stays in the client, with a pool that is far smaller. */
@Timeout(60)
@Tag("slow")
final class Http2BackpressureTest {
  private static final int POOL_BYTES = 8 << 20;

  private final TestTransportServer server =
      TestTransportServer.open(
          new TransportLimits(POOL_BYTES, 1 << 20, 300_000, 1 << 20, 0, 1000),
          TransportConfig.Timeouts.defaults());
  private final Budget pool = server.transport.limiters().pool();
  private final List<ManagedChannel> channels = new ArrayList<>();

  Http2BackpressureTest() throws Exception {}

  @AfterEach
  void close() {
    channels.forEach(TestTransportServer::stop);
    server.close();
    assertEquals(0, pool.usedBytes());
  }

  private ManagedChannel connect() throws Exception {
    ManagedChannel channel = server.client().disableRetry().build();
    channels.add(channel);
    assertEquals(bytes(1), call(channel, TestTransportServer.ECHO, bytes(1)).get());
    return channel;
  }

  private static BytesValue bytes(int size) {
    return BytesValue.of(ByteString.copyFrom(new byte[size]));
  }

  private static Future<BytesValue> call(
      ManagedChannel channel, MethodDescriptor<BytesValue, BytesValue> method, BytesValue request) {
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

  /** No call gets its response before all have been started and the pool is under pressure. */
  @ParameterizedTest
  @CsvSource({
    "1, 3000, 1",
    "1, 1500, 4090",
    "1, 400, 60000",
    "1, 200, 200000",
    "20, 150, 1",
    "20, 20, 60000",
    "150, 1, 100000"
  })
  void burstWaits(int connections, int callsEach, int size) throws Exception {
    for (int i = 0; i < connections; i++) {
      connect();
    }
    BytesValue request = bytes(size);
    List<Future<BytesValue>> calls = new ArrayList<>();
    for (int i = 0; i < connections * callsEach; i++) {
      calls.add(call(channels.get(i % connections), TestTransportServer.NEVER, request));
    }
    await(server.transport.limiters()::isUnderPressure);
    connect();
    for (Future<BytesValue> call : calls) {
      await(
          () -> {
            Responder responder = server.pendingReplies.poll();
            if (responder != null) {
              responder.sendAndClose(bytes(2));
            }
            return call.isDone();
          });
      assertEquals(bytes(2), call.get());
    }
  }

  /** Like the responses to writes, these exist before the network buffers have room for them. */
  @Test
  void responsesWaitInThePool() throws Exception {
    ManagedChannel channel = connect();
    var calls =
        Stream.generate(
                () ->
                    ClientCalls.futureUnaryCall(
                        channel.newCall(TestTransportServer.BIG, CallOptions.DEFAULT),
                        Int64Value.of(500_000)))
            .limit(12)
            .toList();
    for (Future<BytesValue> call : calls) {
      assertEquals(bytes(500_000), call.get());
    }
  }

  @Test
  void responsesOfAClientThatDoesNotReadAreBounded() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      for (int stream = 1; stream < 40; stream += 2) {
        client.openStream(
            stream,
            new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .path("/" + TestTransportServer.NEVER.getFullMethodName())
                .add("content-type", "application/grpc"));
        client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, stream, new byte[5]);
        server.pendingReplies.take().sendAndClose(bytes(1_000_000));
      }
      client.decodeHeaders(client.read(Http2FrameClient.HEADERS));
      // One response is in the network buffers, and seven are in the pool.
      Http2FrameClient.Frame discarded = client.read(Http2FrameClient.HEADERS);
      assertEquals(17, discarded.stream());
      assertEquals("2", client.decodeHeaders(discarded).get("grpc-status").toString());
    }
  }

  @Test
  void burstOfHttpRequestsWaits() throws Exception {
    HttpClient http = server.http(HttpClient.Version.HTTP_1_1);
    HttpRequest request =
        HttpRequest.newBuilder(server.uri("/slow"))
            .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[200_000]))
            .build();
    var responses =
        Stream.generate(() -> http.sendAsync(request, HttpResponse.BodyHandlers.ofString()))
            .limit(200)
            .toList();
    await(
        () ->
            server.transport.limiters().requestBytes().waiters()
                    + server.pendingHttpResponses.size()
                == responses.size());
    for (int i = 0; i < responses.size(); i++) {
      server.pendingHttpResponses.take().complete(ServerHttpResponse.text(200, "done"));
    }
    responses.forEach(response -> assertEquals("done", response.join().body()));
  }

  @Test
  void streamsFillMostOfThePoolAndLeaveRoomForShortCalls() throws Exception {
    Queue<Status.Code> rejections = new ConcurrentLinkedQueue<>();
    for (int connections = 1; connections <= 2; connections++) {
      ManagedChannel channel = connect();
      for (int i = 0; i < 2500; i++) {
        channel
            .newCall(TestTransportServer.WATCH, CallOptions.DEFAULT)
            .start(
                new ClientCall.Listener<>() {
                  @Override
                  public void onClose(Status status, Metadata trailers) {
                    rejections.add(status.getCode());
                  }
                },
                new Metadata());
      }
      int opened = 2500 * connections;
      await(() -> server.streams.size() + rejections.size() == opened);
    }
    assertEquals(Set.of(Status.Code.UNAVAILABLE), Set.copyOf(rejections));
    assertTrue(pool.usedBytes() > POOL_BYTES * 5L / 6);
    connect();
    for (ManagedChannel channel : channels) {
      assertEquals(bytes(200_000), call(channel, TestTransportServer.ECHO, bytes(200_000)).get());
    }
  }

  /** The stream has used more than the lower window, but not enough for a WINDOW_UPDATE. */
  @Test
  void openStreamContinuesAfterItsWindowIsLowered() throws Exception {
    ManagedChannel channel = connect();
    BlockingQueue<BytesValue> echoes = new LinkedBlockingQueue<>();
    var stream = channel.newCall(TestTransportServer.WATCH, CallOptions.DEFAULT);
    stream.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(BytesValue message) {
            echoes.add(message);
          }
        },
        new Metadata());
    stream.request(2);
    stream.sendMessage(bytes(20_000));
    assertEquals(bytes(20_000), echoes.take());
    for (int i = 0; i < 50; i++) {
      var unused = call(channel, TestTransportServer.NEVER, bytes(60_000));
    }
    await(() -> server.transport.limiters().requestBytes().waiters() > 0);
    stream.sendMessage(bytes(10));
    assertEquals(bytes(10), echoes.take());
  }

  @Test
  void httpRequestLiftsTheStreamLimit() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.read(Http2FrameClient.SETTINGS);
      assertEquals(Http2FrameClient.ACK, client.read(Http2FrameClient.SETTINGS).flags());
      client.openStream(1, new DefaultHttp2Headers().method("GET").scheme("http").path("/hello"));
      assertEquals(
          ByteString.fromHex("00037fffffff"), client.read(Http2FrameClient.SETTINGS).payload());
    }
  }

  @ParameterizedTest
  @CsvSource({"grpc-go/1.75.0, 4", "grpc-python/1.76.0 grpc-c/51.0.0 (linux; chttp2), 100"})
  void streamLimitFallsExceptForTheCCore(String agent, int limit) throws Exception {
    Budget.Permit others =
        pool.newLongLivedAccount(GlobalEventExecutor.INSTANCE).newPermit(Flow.INTERNAL);
    others.hold(POOL_BYTES / 8 * 7);
    for (int i = 0; i < 10; i++) {
      connect();
    }
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(
          1,
          new DefaultHttp2Headers()
              .method("POST")
              .scheme("http")
              .path("/" + TestTransportServer.NEVER.getFullMethodName())
              .add("content-type", "application/grpc")
              .add("user-agent", agent));
      client.ping(1);
      Map<Integer, Integer> settings = new HashMap<>();
      for (var frame = client.read(); !frame.isPingAck(); frame = client.read()) {
        ByteBuffer payload = frame.payload().asReadOnlyByteBuffer();
        while (frame.type() == Http2FrameClient.SETTINGS && payload.hasRemaining()) {
          settings.put((int) payload.getShort(), payload.getInt());
        }
      }
      assertEquals(limit, settings.get(3)); // MAX_CONCURRENT_STREAMS
      assertEquals(4096, settings.get(4)); // INITIAL_WINDOW_SIZE
    } finally {
      others.release();
    }
  }

  @Test
  void clientThatDoesNotReadItsAcknowledgementsIsDisconnected() throws Exception {
    Budget.Permit others =
        pool.newLongLivedAccount(GlobalEventExecutor.INSTANCE).newPermit(Flow.INTERNAL);
    others.hold(POOL_BYTES / 8 * 7);
    byte[] settings = ByteString.fromHex("000000040000000000".repeat(1000)).toByteArray();
    Socket socket = server.connect("h2");
    try (Http2FrameClient client = Http2FrameClient.connect(socket)) {
      client.read(Http2FrameClient.SETTINGS);
      assertThrows(
          IOException.class,
          () -> {
            while (true) {
              socket.getOutputStream().write(settings);
            }
          });
    } finally {
      others.release();
    }
  }

  /** Also fails if an upgrade of Netty breaks the reflection in {@code HeaderTable}. */
  @Test
  void headerTableIsChargedAsItGrows() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.ping(1);
      client.read(Http2FrameClient.PING);
      assertEquals(ClientConnection.HEAP_BYTES, pool.usedBytes());
      // 100 times the literal "a: b" with indexing, in a request that is reset for lack of a method
      byte[] block = ByteString.fromHex("4001610162".repeat(100)).toByteArray();
      client.write(Http2FrameClient.HEADERS, Http2FrameClient.END_HEADERS, 1, block);
      client.read(Http2FrameClient.RST_STREAM);
      await(() -> pool.shortLivedBytes() == 0);
      assertEquals(
          ClientConnection.HEAP_BYTES + 100 * 34 + 140 * 72 - 1536, (double) pool.usedBytes(), 32);
    }
  }

  @Test
  void everyStreamingOrBlockingMethodIsLongLived() {
    for (ServiceDescriptor service :
        List.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            HealthGrpc.getServiceDescriptor())) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        String name = method.getFullMethodName();
        assertEquals(
            method.getType() != MethodDescriptor.MethodType.UNARY
                || name.matches(".*/(Lock|Campaign)"),
            CallKind.of("/" + name).longLived(),
            name);
      }
    }
    assertEquals(CallKind.WATCH, CallKind.of("/v3beta/watch?method=POST"));
  }
}
