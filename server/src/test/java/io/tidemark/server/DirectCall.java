package io.tidemark.server;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.server.rpc.ByteSemaphore;
import io.tidemark.server.rpc.CallLoop;
import io.tidemark.server.rpc.Methods;
import io.tidemark.server.rpc.Request;
import io.tidemark.server.rpc.Spliced;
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
final class DirectCall extends ServerCall<Request, Spliced> {
  final BlockingQueue<Spliced> messages = new LinkedBlockingQueue<>();
  final CompletableFuture<Status> closed = new CompletableFuture<>();
  final Listener<Request> listener;

  private volatile boolean ready = true;

  private final ServerMethodDefinition<Request, Spliced> method;
  private final Attributes attributes;

  private DirectCall(
      ServerMethodDefinition<Request, Spliced> method,
      ScheduledExecutorService loop,
      ByteSemaphore.@Nullable Account responses) {
    this.method = method;
    this.attributes =
        Attributes.newBuilder().set(CallLoop.KEY, loop).set(CallLoop.RESPONSES, responses).build();
    this.listener = method.getServerCallHandler().startCall(this, new Metadata());
  }

  /** Calls with one request, and says so. */
  static DirectCall start(
      Methods methods,
      MethodDescriptor<?, ?> method,
      MessageLite request,
      ScheduledExecutorService loop,
      ByteSemaphore.@Nullable Account responses) {
    DirectCall call =
        new DirectCall(
            Objects.requireNonNull(methods.find(method.getFullMethodName())), loop, responses);
    Request message = Request.of(request.toByteString(), methods.messageBytesMax());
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
  void takeMore() {
    ready = true;
    listener.onReady();
  }

  @Override
  public void request(int count) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(Spliced message) {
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
  public MethodDescriptor<Request, Spliced> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
