package io.tidemark.server.http.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class GatewayCallTest {
  private static final int CHUNK = 10_000;

  private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
  private final MemoryPool pool = new MemoryPool(1L << 30, 1L << 30);
  private final HttpRequestContext requestContext =
      new HttpRequestContext(
          Attributes.newBuilder()
              .set(CallAttributes.EVENT_LOOP, loop)
              .set(CallAttributes.MEMORY, pool.open(new ClientAccount("client"), loop, () -> {}))
              .build());

  /** A handler that sends messages for as long as the call is ready. */
  private static final class Flood extends ServerCall.Listener<RawRequest> {
    private final ServerCall<RawRequest, ByteString> call;
    private int sent;
    private boolean completed;
    private boolean cancelled;

    Flood(ServerCall<RawRequest, ByteString> call) {
      this.call = call;
    }

    @Override
    public void onReady() {
      while (call.isReady()) {
        sent++;
        call.sendMessage(
            SnapshotResponse.newBuilder()
                .setBlob(ByteString.copyFrom(new byte[CHUNK]))
                .build()
                .toByteString());
      }
    }

    @Override
    public void onCancel() {
      cancelled = true;
    }

    @Override
    public void onComplete() {
      completed = true;
    }
  }

  /** A client that reads only when the test calls {@code readAll}. */
  private static final class SlowClient implements StreamingBody.Sink {
    private final List<ByteString> parts = new ArrayList<>();
    private final List<Runnable> unwritten = new ArrayList<>();
    private int messages;
    private boolean ended;
    private boolean aborted;

    @Override
    public void abort() {
      aborted = true;
    }

    @Override
    public void write(ByteString part, boolean last, Runnable written) {
      messages += last ? 1 : 0;
      parts.add(part);
      unwritten.add(written);
    }

    @Override
    public void end() {
      ended = true;
    }

    void readAll() {
      List<Runnable> all = List.copyOf(unwritten);
      unwritten.clear();
      all.forEach(Runnable::run);
    }

    long bytes() {
      return parts.stream().mapToLong(ByteString::size).sum();
    }
  }

  private GatewayCall call;
  private Flood flood;

  @BeforeEach
  void start() throws Exception {
    CompletableFuture<Flood> handler = new CompletableFuture<>();
    MethodRegistry methodRegistry =
        new MethodRegistry(1000)
            .addClientStreaming(
                MaintenanceGrpc.getSnapshotMethod(),
                (opened, headers) -> {
                  Flood made = new Flood(opened);
                  handler.complete(made);
                  return made;
                });
    GatewayRoute gatewayRoute = GatewayRoute.of(MaintenanceGrpc.getSnapshotMethod());
    var method = Objects.requireNonNull(methodRegistry.find(gatewayRoute.method()));
    call =
        new GatewayCall(
            gatewayRoute,
            method.getMethodDescriptor(),
            requestContext,
            new JsonRequestReader(gatewayRoute, ByteString.EMPTY, null, 1000),
            null);
    onLoop(
        () -> call.start(method.getServerCallHandler(), new Metadata(), GatewayHeaders.NO_TIMEOUT));
    flood = handler.get(10, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() {
    loop.shutdownNow();
  }

  /** Runs a task on the event loop, then waits for the tasks that it has queued. */
  private void onLoop(Runnable task) throws Exception {
    loop.submit(task).get(10, TimeUnit.SECONDS);
    loop.submit(() -> {}).get(10, TimeUnit.SECONDS);
  }

  @Test
  void appliesBackpressureWhenClientDoesNotRead() throws Exception {
    ServerHttpResponse response = call.response().get(10, TimeUnit.SECONDS);
    assertEquals(200, response.status());
    SlowClient client = new SlowClient();
    int first = flood.sent;
    onLoop(() -> Objects.requireNonNull(response.streamingBody()).start(client));
    assertEquals(first, flood.sent);
    assertEquals(1, client.parts.size());
    assertTrue(pool.usedBufferBytes() > client.bytes());

    onLoop(client::readAll);
    assertEquals(2 * first, flood.sent);
  }

  @Test
  void disconnectDropsTheBacklog() throws Exception {
    SlowClient client = new SlowClient();
    onLoop(() -> Objects.requireNonNull(call.response().join().streamingBody()).start(client));
    onLoop(requestContext::markDisconnected);
    onLoop(client::readAll);
    assertTrue(client.aborted);
    assertEquals(1, client.parts.size());
  }

  @Test
  void failedStreamEndsWithErrorLine() throws Exception {
    ServerHttpResponse response = call.response().get(10, TimeUnit.SECONDS);
    SlowClient client = new SlowClient();
    onLoop(() -> Objects.requireNonNull(response.streamingBody()).start(client));
    onLoop(() -> flood.call.close(Status.UNAVAILABLE.withDescription("gone"), new Metadata()));
    while (!client.ended) {
      onLoop(client::readAll);
    }
    assertEquals(flood.sent + 1, client.messages);
    assertEquals(
        "{\"error\":{\"grpc_code\":14,\"http_code\":503,\"code\":14,\"message\":\"gone\"}}\n",
        client.parts.get(client.parts.size() - 1).toStringUtf8());
    assertFalse(flood.completed);
    onLoop(requestContext::markDone);
    assertTrue(flood.completed);
    assertFalse(flood.cancelled);
  }

  @Test
  void clientDisconnectCancelsCall() throws Exception {
    onLoop(requestContext::markDisconnected);
    assertTrue(flood.cancelled);
    assertTrue(flood.call.isCancelled());
    assertFalse(flood.call.isReady());
    onLoop(requestContext::markDone);
    assertFalse(flood.completed);
  }
}
