package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.testing.Conditions;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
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
  private static final int POOL_BYTES = 32 << 20;

  private final TestTransportServer server =
      TestTransportServer.open(
          new TransportLimits(POOL_BYTES, 1 << 20, 1000), TransportConfig.Timeouts.defaults());
  private final MemoryPool pool = server.transport.pool();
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

  /** No call gets its response before all have been started and the member makes them wait. */
  @ParameterizedTest
  @CsvSource({
    "1, 10000, 1",
    "1, 2500, 4090",
    "1, 1000, 60000",
    "1, 400, 200000",
    "20, 400, 1",
    "20, 50, 60000",
    "100, 1, 500000"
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
    Conditions.await(() ->
        pool.isUnderPressure()
            || pool.waitingRequests() > 0
            || (long) server.pendingReplies.size() * size >= 4_000_000);
    connect();
    for (Future<BytesValue> call : calls) {
      Conditions.await(() -> {
        Responder responder = server.pendingReplies.poll();
        if (responder != null) {
          responder.sendAndClose(bytes(2));
        }
        return call.isDone();
      });
      assertEquals(bytes(2), call.get());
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
    Conditions.await(() -> pool.waitingRequests() > 0);
    for (int i = 0; i < responses.size(); i++) {
      server.pendingHttpResponses.take().complete(ServerHttpResponse.text(200, "done"));
    }
    responses.forEach(response -> assertEquals("done", response.join().body()));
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
    for (int i = 0; i < 500; i++) {
      var unused = call(channel, TestTransportServer.NEVER, bytes(60_000));
    }
    Conditions.await(() -> pool.waitingRequests() > 0);
    stream.sendMessage(bytes(10));
    assertEquals(bytes(10), echoes.take());
  }

  @Test
  void clientThatDoesNotReadItsAcknowledgementsIsDisconnected() throws Exception {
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
    }
  }

  @Test
  void heldResponsesThatFillThePoolCostTheirConnection() throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      List<Responder> calls = new ArrayList<>();
      for (int stream = 1; calls.size() * 1_000_000 <= POOL_BYTES; stream += 2) {
        callNever(client, stream);
        calls.add(server.pendingReplies.take());
      }
      calls.forEach(call -> call.sendAndClose(bytes(1_000_000)));
      Conditions.await(() -> server.transport.connectionCount() == 0);
    }
  }

  @Test
  void underPressureOnlyTheWindowFallsAndASocketWithABacklogIsNotRead() throws Exception {
    ConnectionMemory others = server.hold(POOL_BYTES / 8 * 7);
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      ByteString first = client.read(Http2FrameClient.SETTINGS).payload();
      assertTrue(HexFormat.of().formatHex(first.toByteArray()).contains("00037fffffff"));
      assertEquals(
          ByteString.fromHex("000400001000"), client.read(Http2FrameClient.SETTINGS).payload());
      List<Responder> backlog = new ArrayList<>();
      for (int stream = 1; backlog.size() < 16; stream += 2) {
        callNever(client, stream);
        backlog.add(server.pendingReplies.take());
      }
      connect(); // that the sixteenth call has reached its handler does not prove the pause yet
      callNever(client, 99);
      connect();
      assertEquals(0, server.pendingReplies.size());

      backlog.get(0).sendAndClose(bytes(1));
      server.pendingReplies.take();
    } finally {
      others.close();
    }
  }

  private static void callNever(Http2FrameClient client, int stream) throws Exception {
    client.openStream(
        stream,
        new DefaultHttp2Headers()
            .method("POST")
            .scheme("http")
            .path("/" + TestTransportServer.NEVER.getFullMethodName())
            .add("content-type", "application/grpc"));
    client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, stream, new byte[5]);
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
