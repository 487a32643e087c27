package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.TransportLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that gzip requests are served, and wait for the memory that they take uncompressed. */
class CompressedRequestsTest {
  private TestTransportServer server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    server =
        TestTransportServer.open(
            new TransportLimits(12 << 20, 1 << 30, 100), TransportConfig.Timeouts.defaults());
    channel = server.client().build();
  }

  @AfterEach
  void stop() {
    TestTransportServer.stop(channel);
    server.close();
  }

  private Future<BytesValue> call(MethodDescriptor<BytesValue, BytesValue> method, int size) {
    return ClientCalls.futureUnaryCall(
        channel.newCall(method, CallOptions.DEFAULT.withCompression("gzip")), zeros(size));
  }

  private static BytesValue zeros(int size) {
    return BytesValue.of(ByteString.copyFrom(new byte[size]));
  }

  @Test
  void requestsUpToTheLimitAreDecompressed() throws Exception {
    int largest = TestTransportServer.MAX_MESSAGE_BYTES - 4;
    for (int size : List.of(0, 1, 5_000, largest)) {
      assertEquals(zeros(size), call(TestTransportServer.ECHO, size).get());
    }
    assertEquals(
        "RESOURCE_EXHAUSTED: grpc: received message larger than max (2097153 vs. 2097152)",
        Throwables.getRootCause(
                assertThrows(
                    ExecutionException.class, call(TestTransportServer.ECHO, largest + 1)::get))
            .getMessage());
  }

  @Test
  void burstWaitsWhileSmallRequestsPass() throws Exception {
    MemoryPool pool = server.transport.pool();
    int size = 2_000_000;
    List<Future<BytesValue>> burst = new ArrayList<>();
    while (burst.size() < 20) {
      burst.add(call(TestTransportServer.NEVER, size));
    }
    assertEquals(zeros(1), call(TestTransportServer.ECHO, 1).get());
    assertTrue(server.pendingReplies.size() <= 2);

    for (int i = 0; i < burst.size(); i++) {
      server.pendingReplies.take().sendAndClose(zeros(2));
    }
    for (Future<BytesValue> response : burst) {
      assertEquals(zeros(2), response.get());
    }
    while (pool.usedBytes() > size / 2) {
      Thread.onSpinWait();
    }
  }
}
