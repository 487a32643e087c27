package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.Int64Value;
import com.google.protobuf.StringValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.netty.util.internal.PlatformDependent;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.transport.TestTransportServer.Wire;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
@ParameterizedClass
@EnumSource
@Tag("slow")
final class GrpcTransportTest {
  private final Wire wire;
  private TestTransportServer server;
  private ManagedChannel channel;

  GrpcTransportTest(Wire wire) {
    this.wire = wire;
  }

  @BeforeEach
  void open() throws Exception {
    server = TestTransportServer.open(wire);
    channel = server.client().build();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  /** Uses a long deadline, because the JDK's TLS is slow until the JIT has compiled it. */
  private <ReqT, RespT> RespT call(MethodDescriptor<ReqT, RespT> method, ReqT request) {
    return ClientCalls.blockingUnaryCall(
        channel, method, CallOptions.DEFAULT.withDeadlineAfter(50, TimeUnit.SECONDS), request);
  }

  private static BytesValue bytes(int size) {
    return BytesValue.of(ByteString.copyFrom(new byte[size]));
  }

  @Test
  void unaryCallSucceeds() {
    BytesValue request = BytesValue.of(ByteString.copyFromUtf8("abc"));
    assertEquals(request, call(TestTransportServer.ECHO, request));
  }

  @Test
  void statusDescriptionArrivesUnchanged() {
    for (String text :
        List.of(
            "etcdserver: mvcc: required revision has been compacted",
            "100 % of \"it\" + a/b:c, ;=",
            "zwei Zeilen\nzwei\r\tTab",
            "höhere Zeichen: \u65e5\u672c\u8a9e \ud83d\ude80")) {
      StatusRuntimeException e =
          assertThrows(
              StatusRuntimeException.class,
              () -> call(TestTransportServer.FAIL, StringValue.of(text)));
      assertEquals(Status.Code.FAILED_PRECONDITION, e.getStatus().getCode());
      assertEquals(text, e.getStatus().getDescription());
    }
  }

  @Test
  void unknownMethodIsUnimplemented() {
    MethodDescriptor<BytesValue, BytesValue> unknown =
        TestTransportServer.ECHO.toBuilder().setFullMethodName("probe.Probe/Nothing").build();
    StatusRuntimeException e =
        assertThrows(StatusRuntimeException.class, () -> call(unknown, bytes(1)));
    assertEquals(Status.Code.UNIMPLEMENTED, e.getStatus().getCode());
  }

  @Test
  void rejectsOversizedRequestWithEtcdMessage() {
    BytesValue request = bytes(TestTransportServer.MAX_MESSAGE_BYTES);
    StatusRuntimeException e =
        assertThrows(StatusRuntimeException.class, () -> call(TestTransportServer.ECHO, request));
    assertEquals(Status.Code.RESOURCE_EXHAUSTED, e.getStatus().getCode());
    assertEquals(
        "grpc: received message larger than max ("
            + request.getSerializedSize()
            + " vs. "
            + TestTransportServer.MAX_MESSAGE_BYTES
            + ")",
        e.getStatus().getDescription());
    assertEquals(bytes(3), call(TestTransportServer.ECHO, bytes(3)));
  }

  @Test
  void rejectsHugeRequest() {
    StatusRuntimeException e =
        assertThrows(
            StatusRuntimeException.class,
            () -> call(TestTransportServer.ECHO, bytes(5 * TestTransportServer.MAX_MESSAGE_BYTES)));
    assertEquals(Status.Code.RESOURCE_EXHAUSTED, e.getStatus().getCode());
  }

  @Test
  void replyAboveTheDefaultMessageLimitArrives() {
    assertReplyArrives(8 * 1024 * 1024);
  }

  @Test
  @Tag("long")
  void replyOf64MegabytesArrives() {
    assertReplyArrives(64 * 1024 * 1024);
  }

  private void assertReplyArrives(int size) {
    assertEquals(size, call(TestTransportServer.BIG, Int64Value.of(size)).getValue().size());
  }

  /**
   * On a busy machine the deadline may expire before the client has sent the call, so the test
   * retries.
   */
  @Test
  void deadlineEndsTheCallOnBothSides() throws Exception {
    Responder responder = null;
    while (responder == null) {
      StatusRuntimeException e =
          assertThrows(
              StatusRuntimeException.class,
              () ->
                  ClientCalls.blockingUnaryCall(
                      channel,
                      TestTransportServer.NEVER,
                      CallOptions.DEFAULT.withDeadlineAfter(200, TimeUnit.MILLISECONDS),
                      bytes(1)));
      assertEquals(Status.Code.DEADLINE_EXCEEDED, e.getStatus().getCode());
      responder = server.pendingReplies.poll();
    }
    awaitDone(responder);
  }

  @Test
  void clientResetFreesTheCallImmediately() throws Exception {
    ClientCall<BytesValue, BytesValue> call =
        channel.newCall(TestTransportServer.NEVER, CallOptions.DEFAULT);
    call.start(new RecordingListener(), new Metadata());
    call.sendMessage(bytes(1));
    call.halfClose();
    Responder responder = server.pendingReplies.take();
    assertFalse(responder.isDone());
    call.cancel("probe", null);
    awaitDone(responder);
  }

  @Test
  void thousandQuickCancelsLeaveTheConnectionUsable() throws Exception {
    for (int i = 0; i < 1000; i++) {
      ClientCall<BytesValue, BytesValue> call =
          channel.newCall(TestTransportServer.NEVER, CallOptions.DEFAULT);
      call.start(new RecordingListener(), new Metadata());
      call.sendMessage(bytes(1));
      call.halfClose();
      Responder responder = server.pendingReplies.take();
      call.cancel("probe", null);
      awaitDone(responder);
    }
    assertEquals(bytes(3), call(TestTransportServer.ECHO, bytes(3)));
    assertEquals(1, server.transport.connectionCount());
  }

  @Test
  void halfClosedStreamStaysOpenUntilCanceled() throws Exception {
    ClientCall<BytesValue, BytesValue> call =
        channel.newCall(TestTransportServer.ECHO_STREAM, CallOptions.DEFAULT);
    RecordingListener listener = new RecordingListener();
    call.start(listener, new Metadata());
    call.request(10);
    call.sendMessage(bytes(1));
    assertEquals(bytes(1), listener.messages.take());
    call.halfClose();
    TestTransportServer.OpenStream stream = server.streams.take();
    stream.halfClosed.get(5, TimeUnit.SECONDS);
    stream.call.sendMessage(bytes(7).toByteString());
    assertEquals(bytes(7), listener.messages.take());
    assertFalse(stream.cancelled.isDone());
    call.cancel("probe", null);
    stream.cancelled.get(5, TimeUnit.SECONDS);
  }

  @Test
  void droppedConnectionCancelsItsStreams() throws Exception {
    ClientCall<BytesValue, BytesValue> call =
        channel.newCall(TestTransportServer.ECHO_STREAM, CallOptions.DEFAULT);
    call.start(new RecordingListener(), new Metadata());
    call.sendMessage(bytes(1));
    TestTransportServer.OpenStream stream = server.streams.take();
    channel.shutdownNow();
    stream.cancelled.get(5, TimeUnit.SECONDS);
  }

  @Test
  void stalledStreamsHoldLittleMemory() throws Exception {
    assertStalledStreamsHoldLittleMemory(200);
  }

  @Test
  @Tag("long")
  void thousandStalledStreamsHoldLittleMemory() throws Exception {
    assertStalledStreamsHoldLittleMemory(1000);
  }

  private void assertStalledStreamsHoldLittleMemory(int count) throws Exception {
    List<ManagedChannel> channels = new ArrayList<>();
    List<ClientCall<BytesValue, BytesValue>> calls = new ArrayList<>();
    long directBefore = PlatformDependent.usedDirectMemory();
    long heapBefore = heapBytes();
    for (int i = 0; i < count; i++) {
      if (i % 100 == 0) {
        // Use a fixed window; an adaptive one would let the client buffer megabytes per stream.
        channels.add(server.client().flowControlWindow(64 * 1024).build());
      }
      ClientCall<BytesValue, BytesValue> call =
          channels.get(i / 100).newCall(TestTransportServer.FLOOD, CallOptions.DEFAULT);
      RecordingListener listener = new RecordingListener();
      call.start(listener, new Metadata());
      call.sendMessage(bytes(1));
      // Wait for the headers only; the client never requests a message.
      listener.headers.get(20, TimeUnit.SECONDS);
      calls.add(call);
    }
    assertEquals(bytes(3), call(TestTransportServer.ECHO, bytes(3)));
    // Expected per stream: 64 KiB in the client's window and 48 KiB queued in the server.
    assertTrue(
        server.floodBytes.get() < count * 200L * 1024, () -> "sent " + server.floodBytes.get());
    long direct = PlatformDependent.usedDirectMemory() - directBefore;
    assertTrue(direct < count * 256L * 1024, () -> "direct bytes " + direct);
    // The heap usage covers both client and server.
    long heap = heapBytes() - heapBefore;
    assertTrue(heap < count * 256L * 1024, () -> "heap bytes " + heap);
    calls.forEach(call -> call.cancel("probe", null));
    channels.forEach(ManagedChannel::shutdownNow);
  }

  /** Returns the live heap size after a GC. */
  private static long heapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private static void awaitDone(Responder responder) throws Exception {
    CompletableFuture<Void> done = new CompletableFuture<>();
    responder.onDone(() -> done.complete(null));
    done.get(5, TimeUnit.SECONDS);
  }

  /** Records what the client receives. */
  private static final class RecordingListener extends ClientCall.Listener<BytesValue> {
    final BlockingQueue<BytesValue> messages = new LinkedBlockingQueue<>();
    final CompletableFuture<Metadata> headers = new CompletableFuture<>();
    final CompletableFuture<Status> end = new CompletableFuture<>();

    @Override
    public void onHeaders(Metadata received) {
      headers.complete(received);
    }

    @Override
    public void onMessage(BytesValue message) {
      messages.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }
  }
}
