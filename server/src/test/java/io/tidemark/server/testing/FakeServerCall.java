package io.tidemark.server.testing;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.transport.limits.ByteSemaphore;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * A call without a transport. Its client takes one message, and another one each time the test says
 * that it is ready. It is over once the test tells its listener.
 */
public final class FakeServerCall extends ServerCall<RawRequest, CompositeMessage> {
  public final BlockingQueue<CompositeMessage> messages = new LinkedBlockingQueue<>();
  public final CompletableFuture<Status> closed = new CompletableFuture<>();
  public final Listener<RawRequest> listener;

  private volatile boolean ready = true;

  private final ServerMethodDefinition<RawRequest, CompositeMessage> method;
  private final Attributes attributes;

  private FakeServerCall(
      ServerMethodDefinition<RawRequest, CompositeMessage> method,
      ScheduledExecutorService loop,
      ByteSemaphore.@Nullable Account responses) {
    this.method = method;
    this.attributes =
        Attributes.newBuilder()
            .set(CallAttributes.EVENT_LOOP, loop)
            .set(CallAttributes.RESPONSE_ACCOUNT, responses)
            .build();
    this.listener = method.getServerCallHandler().startCall(this, new Metadata());
  }

  /** Calls with one request, and says so. */
  static FakeServerCall start(
      MethodRegistry methodRegistry,
      MethodDescriptor<?, ?> method,
      MessageLite request,
      ScheduledExecutorService loop,
      ByteSemaphore.@Nullable Account responses) {
    FakeServerCall call =
        new FakeServerCall(
            Objects.requireNonNull(methodRegistry.find(method.getFullMethodName())),
            loop,
            responses);
    RawRequest message = RawRequest.of(request.toByteString(), methodRegistry.maxMessageBytes());
    // Calls belong to their event loop, which may have something to tell this one by now.
    CompletableFuture.runAsync(
            () -> {
              call.listener.onMessage(message);
              call.listener.onHalfClose();
            },
            loop)
        .join();
    return call;
  }

  /** The client takes another message. */
  public void signalReady() {
    ready = true;
    listener.onReady();
  }

  @Override
  public void request(int count) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(CompositeMessage message) {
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
  public MethodDescriptor<RawRequest, CompositeMessage> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
