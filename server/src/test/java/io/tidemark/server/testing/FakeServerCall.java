package io.tidemark.server.testing;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RequestLimiter;
import io.tidemark.server.rpc.ResponseLimiter;
import io.tidemark.server.rpc.StallDetector;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A server call without a transport. It accepts one message and is then not ready until the test
 * calls {@link #signalReady}. The test completes or cancels the call through {@link #listener}.
 */
public final class FakeServerCall extends ServerCall<RawRequest, CompositeMessage> {
  public final BlockingQueue<CompositeMessage> messages = new LinkedBlockingQueue<>();
  public final CompletableFuture<Status> closed = new CompletableFuture<>();
  public final AtomicInteger requestedMessages = new AtomicInteger();
  public final Listener<RawRequest> listener;

  private volatile boolean ready = true;

  private final ServerMethodDefinition<RawRequest, CompositeMessage> method;
  private final Attributes attributes;

  private FakeServerCall(
      ServerMethodDefinition<RawRequest, CompositeMessage> method,
      Metadata headers,
      ScheduledExecutorService loop,
      Budget.@Nullable Account responses) {
    this.method = method;
    Budget.Account account =
        responses != null
            ? responses
            : new Budget(Integer.MAX_VALUE, Usage.RESPONSE_BYTES).newAccount(loop);
    StallDetector neverStalls = new StallDetector(GlobalEventExecutor.INSTANCE, () -> {});
    this.attributes =
        Attributes.newBuilder()
            .set(CallAttributes.EVENT_LOOP, loop)
            .set(CallAttributes.REQUEST_LIMITERS, () -> unlimitedRequests(loop))
            .set(
                CallAttributes.RESPONSE_LIMITERS,
                (flow, metadata, watch) ->
                    new ResponseLimiter(
                        account.newPermit(flow),
                        neverStalls,
                        () -> StallDetector.NOTHING_TO_TRANSFER))
            .build();
    this.listener = method.getServerCallHandler().startCall(this, headers);
  }

  /** Returns a limiter with ample memory. */
  public static RequestLimiter unlimitedRequests(ScheduledExecutorService loop) {
    Budget.Account account = new Budget(Integer.MAX_VALUE, Usage.INBOUND_BYTES).newAccount(loop);
    return new RequestLimiter(account, account, account, loop);
  }

  /** Starts a call, delivers one request and half-closes. */
  static FakeServerCall start(
      MethodRegistry methodRegistry,
      MethodDescriptor<?, ?> method,
      MessageLite request,
      ScheduledExecutorService loop,
      Budget.@Nullable Account responses) {
    return start(
        Objects.requireNonNull(methodRegistry.find(method.getFullMethodName())),
        new Metadata(),
        request,
        loop,
        responses);
  }

  /** Starts a call with headers, delivers one request and half-closes. */
  public static FakeServerCall start(
      ServerMethodDefinition<RawRequest, CompositeMessage> method,
      Metadata headers,
      MessageLite request,
      ScheduledExecutorService loop,
      Budget.@Nullable Account responses) {
    FakeServerCall call = new FakeServerCall(method, headers, loop, responses);
    RawRequest message = RawRequest.of(request.toByteString(), ServiceFixture.MAX_MESSAGE_BYTES);
    // Listener callbacks must run on the event loop, which may already have tasks for this call.
    CompletableFuture.runAsync(
            () -> {
              call.listener.onMessage(message);
              call.listener.onHalfClose();
            },
            loop)
        .join();
    return call;
  }

  /** Makes the call ready for another message. */
  public void signalReady() {
    ready = true;
    listener.onReady();
  }

  @Override
  public void request(int count) {
    requestedMessages.addAndGet(count);
  }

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
