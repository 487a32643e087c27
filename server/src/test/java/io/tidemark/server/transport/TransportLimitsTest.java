package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.tidemark.common.io.FileDescriptorLimits;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.TransportLimits;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the table of resource limits in {@code SECURITY.md}. */
@Timeout(30)
final class TransportLimitsTest {
  private static final long MIB = 1 << 20;
  private static final BytesValue MESSAGE = BytesValue.of(ByteString.copyFrom(new byte[1000]));

  @Test
  void limitsHaveTheDocumentedValues() {
    MemoryBudget.Heap heap =
        new MemoryBudget.Heap(512 * MIB, MemoryBudget.Heap.current().threads());
    MemoryBudget memory = new MemoryBudget(2048 * MIB, heap, 256 * MIB, 0);
    int connections = Math.min(11_762, FileDescriptorLimits.ofProcess().clientConnections());
    assertEquals(
        new TransportLimits(448 * MIB * 2 / 3, 160 * MIB, connections),
        TransportLimits.forProcess(memory));

    assertEquals(32 * MIB, heap.handshakeBytes());
    assertEquals(
        new TransportConfig.Timeouts(
            Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ofMinutes(5)),
        TransportConfig.Timeouts.defaults());
  }

  @ParameterizedTest
  @ValueSource(ints = {1000, 3200}) // no room for the call, or for its message
  void requestOfAnEvictedConnectionNeverReachesItsHandler(int freeBytes) throws Exception {
    TestTransportServer server =
        TestTransportServer.open(
            new TransportLimits(ClientConnection.HEAP_BYTES + freeBytes, MIB, 10),
            TransportConfig.Timeouts.defaults());
    try (server) {
      ManagedChannel channel = server.client().build();
      StatusRuntimeException e =
          assertThrows(
              StatusRuntimeException.class, () -> call(channel, TestTransportServer.NEVER));
      TestTransportServer.stop(channel);
      assertEquals(Status.Code.UNAVAILABLE, e.getStatus().getCode());
    }
    assertEquals(List.of(), List.copyOf(server.pendingReplies));
  }

  @Test
  void headersOfACallAreLimitedTo64Kibibytes() throws Exception {
    try (TestTransportServer server = TestTransportServer.open(TestTransportServer.Wire.PLAIN);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      Metadata metadata = new Metadata();
      metadata.put(Metadata.Key.of("x", Metadata.ASCII_STRING_MARSHALLER), "a".repeat(63 * 1024));
      ManagedChannel channel = server.client().build();
      assertEquals(
          MESSAGE,
          call(
              ClientInterceptors.intercept(
                  channel, MetadataUtils.newAttachHeadersInterceptor(metadata)),
              TestTransportServer.ECHO));
      TestTransportServer.stop(channel);

      // A gRPC client would not send these. HPACK shrinks the repeated header to fit one frame.
      DefaultHttp2Headers headers = new DefaultHttp2Headers();
      headers
          .method("POST")
          .scheme("http")
          .path("/" + TestTransportServer.ECHO.getFullMethodName())
          .add("content-type", "application/grpc");
      for (int i = 0; i < 64; i++) {
        headers.add("x", "a".repeat(1024));
      }
      client.openStream(1, headers);
      assertEquals(
          "431", client.decodeHeaders(client.read(Http2FrameClient.HEADERS)).status().toString());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "PR"})
  void connectionWithoutItsFirstBytesIsClosed(String sent) throws Exception {
    Duration never = Duration.ofHours(1);
    try (TestTransportServer server =
            TestTransportServer.open(
                new TransportLimits(MIB, MIB, 10),
                new TransportConfig.Timeouts(Duration.ofMillis(200), never, never));
        Socket socket = server.connect("h2")) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(sent.getBytes(StandardCharsets.US_ASCII));
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  private static BytesValue call(Channel channel, MethodDescriptor<BytesValue, BytesValue> method) {
    return ClientCalls.blockingUnaryCall(
        channel, method, CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS), MESSAGE);
  }
}
