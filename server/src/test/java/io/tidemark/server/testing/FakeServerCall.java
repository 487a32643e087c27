package io.tidemark.server.testing;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A server call without a transport. It accepts one message and is then not ready until the test
 * calls {@link #signalReady}. The test completes or cancels the call through {@link #listener}.
 */
public final class FakeServerCall extends ServerCall<RawRequest, ByteString> {
  public final BlockingQueue<ByteString> messages = new LinkedBlockingQueue<>();
  public final CompletableFuture<Status> closed = new CompletableFuture<>();
  public final AtomicInteger requestedMessages = new AtomicInteger();
  public final Listener<RawRequest> listener;

  private volatile boolean ready = true;
  private volatile CompletableFuture<Boolean> takesParts = CompletableFuture.completedFuture(true);
  private final AtomicReference<@Nullable Runnable> onWritten = new AtomicReference<>();

  private final ServerMethodDefinition<RawRequest, ByteString> method;
  private final Attributes attributes;

  private FakeServerCall(
      ServerMethodDefinition<RawRequest, ByteString> method,
      Metadata headers,
      ScheduledExecutorService loop,
      @Nullable MemoryPool pool) {
    this.method = method;
    this.attributes =
        Attributes.newBuilder()
            .set(CallAttributes.EVENT_LOOP, loop)
            .set(
                CallAttributes.MEMORY,
                (pool != null ? pool : new MemoryPool(1L << 40, 1L << 40))
                    .open(new ClientAccount("fake"), loop, () -> {}))
            .set(CallAttributes.RESPONSE_WRITER, metadata -> new Writer())
            .build();
    this.listener = method.getServerCallHandler().startCall(this, headers);
  }

  /** Starts a call, delivers one request and half-closes. */
  static FakeServerCall start(
      MethodRegistry methodRegistry,
      MethodDescriptor<?, ?> method,
      MessageLite request,
      ScheduledExecutorService loop,
      @Nullable MemoryPool pool) {
    return start(
        Objects.requireNonNull(methodRegistry.find(method.getFullMethodName())),
        new Metadata(),
        request,
        loop,
        pool);
  }

  /** Starts a call with headers, delivers one request and half-closes. */
  public static FakeServerCall start(
      ServerMethodDefinition<RawRequest, ByteString> method,
      Metadata headers,
      MessageLite request,
      ScheduledExecutorService loop,
      @Nullable MemoryPool pool) {
    return new FakeServerCall(method, headers, loop, pool).deliver(request);
  }

  /** Starts a call whose client stops reading after the first part of a message. */
  static FakeServerCall startPaused(
      ServerMethodDefinition<RawRequest, ByteString> method,
      MessageLite request,
      ScheduledExecutorService loop,
      @Nullable MemoryPool pool) {
    FakeServerCall call = new FakeServerCall(method, new Metadata(), loop, pool);
    call.pauseParts();
    return call.deliver(request);
  }

  private FakeServerCall deliver(MessageLite request) {
    RawRequest message = RawRequest.of(request.toByteString(), ServiceFixture.MAX_MESSAGE_BYTES);
    // Listener callbacks must run on the event loop, which may already have tasks for this call.
    CompletableFuture.runAsync(
            () -> {
              listener.onMessage(message);
              listener.onHalfClose();
            },
            CallAttributes.eventLoop(attributes))
        .join();
    return this;
  }

  /** Makes the call ready for another message. */
  public void signalReady() {
    ready = true;
    Runnable written = onWritten.getAndSet(null);
    if (written != null) {
      CallAttributes.eventLoop(attributes).execute(written);
    }
    listener.onReady();
  }

  /** Makes the client stop reading after the next part of a message. */
  public void pauseParts() {
    takesParts = new CompletableFuture<>();
  }

  public void resumeParts() {
    takesParts.complete(true);
  }

  /** Takes the parts of a message at once, except for the last. */
  private final class Writer extends RecordingWriter {
    private @Nullable ByteString message;

    @Override
    protected void onMessage(ByteString whole) {
      message = whole;
    }

    @Override
    public void send(Runnable written) {
      if (message == null) {
        var unused = takesParts.thenRunAsync(written, CallAttributes.eventLoop(attributes));
      } else {
        onWritten.set(written);
        messages.add(message);
      }
    }

    @Override
    public void flush() {}
  }

  @Override
  public void request(int count) {
    requestedMessages.addAndGet(count);
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(ByteString message) {
    ready = false;
    messages.add(message);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    closed.complete(status);
  }

  @Override
  public boolean isReady() {
    return ready;
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  @Override
  public MethodDescriptor<RawRequest, ByteString> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
