package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.GrpcServerMetrics;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adapts an HTTP/JSON request to a gRPC {@link ServerCall}, so that the gRPC handlers serve it
 * unchanged. The response is one JSON document for a unary call, and one line of JSON per message
 * for a server-streaming call.
 *
 * <p>Backpressure works as in gRPC: handlers send only while {@link #isReady} is true, that is,
 * while the unsent bytes are below a threshold.
 *
 * <p>Confined to the connection's event loop, except that any thread may send, close, request
 * messages and query the state of the call.
 */
final class GatewayCall extends ServerCall<RawRequest, CompositeMessage> implements StreamingBody {
  private static final Logger LOG = LoggerFactory.getLogger(GatewayCall.class);
  private static final int DEFAULT_READY_THRESHOLD_BYTES = 64 * 1024;

  /**
   * Protobuf recursion limit for parsing a response. Above the 100 levels allowed in a request,
   * because the response to a nested Txn adds levels for its results.
   */
  private static final int MAX_RESPONSE_DEPTH = 200;

  /** Unary responses of at least this size are encoded to JSON off the event loop. */
  private static final int OFFLOAD_THRESHOLD_BYTES = 64 * 1024;

  private final GatewayRoute gatewayRoute;
  private final MethodDescriptor<RawRequest, CompositeMessage> method;
  private final HttpRequestContext context;
  private final ScheduledExecutorService eventLoop;
  private final Executor encodeExecutor;
  private final JsonRequestReader requestReader;
  private final GrpcServerMetrics.@Nullable CallMetrics callMetrics;
  private final CompletableFuture<ServerHttpResponse> httpResponse = new CompletableFuture<>();
  private final AtomicInteger requestedMessages = new AtomicInteger();
  private final AtomicLong unsentBytes = new AtomicLong();
  private volatile int readyThresholdBytes = DEFAULT_READY_THRESHOLD_BYTES;
  private volatile boolean cancelled;

  private Listener<RawRequest> listener = new Listener<>() {};
  private boolean delivering;
  private boolean halfClosed;
  private boolean ended;
  private boolean listenerNotified;
  private @Nullable ScheduledFuture<?> deadline;

  /** The response of a unary call, held until the call is closed. */
  private @Nullable CompositeMessage unaryResponse;

  /**
   * JSON lines of a streaming response, queued until the transport starts the HTTP body. They count
   * as unsent bytes for {@link #isReady}.
   */
  private final Deque<ByteString> pendingLines = new ArrayDeque<>();

  private boolean endPending;
  private @Nullable Sink sink;

  GatewayCall(
      GatewayRoute gatewayRoute,
      MethodDescriptor<RawRequest, CompositeMessage> method,
      HttpRequestContext context,
      JsonRequestReader requestReader,
      Executor encodeExecutor,
      GrpcServerMetrics.@Nullable CallMetrics callMetrics) {
    this.gatewayRoute = gatewayRoute;
    this.method = method;
    this.context = context;
    this.eventLoop = CallAttributes.eventLoop(context.attributes());
    this.requestReader = requestReader;
    this.encodeExecutor = encodeExecutor;
    this.callMetrics = callMetrics;
  }

  CompletableFuture<ServerHttpResponse> response() {
    return httpResponse;
  }

  /**
   * Starts the call on the given handler.
   *
   * @param timeoutNanos the timeout of the call, or {@link GatewayHeaders#NO_TIMEOUT}
   */
  void start(
      ServerCallHandler<RawRequest, CompositeMessage> handler,
      Metadata headers,
      long timeoutNanos) {
    try {
      listener = handler.startCall(this, headers);
      deliverRequests();
      listener.onReady();
    } catch (RuntimeException e) {
      LOG.atError()
          .addKeyValue("method", gatewayRoute.method())
          .setCause(e)
          .log("request failed with an internal error");
      cancel(Status.UNKNOWN.withDescription("etcdserver: internal error: " + e.getMessage()));
    }
    if (timeoutNanos != GatewayHeaders.NO_TIMEOUT && !ended) {
      Status deadlineExceeded =
          Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
      deadline =
          eventLoop.schedule(() -> cancel(deadlineExceeded), timeoutNanos, TimeUnit.NANOSECONDS);
    }
    context.onDone(this::onRequestDone);
    context.onDisconnect(() -> cancel(Status.CANCELLED.withDescription("context canceled")));
  }

  @Override
  public void request(int count) {
    requestedMessages.addAndGet(count);
    CallAttributes.execute(eventLoop, this::deliverRequests);
  }

  /**
   * Delivers the available request messages to the listener, up to the number that it has
   * requested.
   */
  void deliverRequests() {
    if (delivering) {
      return;
    }
    delivering = true;
    try {
      while (requestedMessages.get() > 0 && !ended && !halfClosed) {
        RawRequest next = requestReader.next();
        if (next == null) {
          if (!requestReader.isExhausted()) {
            return;
          }
          halfClosed = true;
          listener.onHalfClose();
        } else {
          requestedMessages.decrementAndGet();
          if (callMetrics != null) {
            callMetrics.inboundMessage(-1);
          }
          listener.onMessage(next);
        }
      }
    } catch (BadRequestException e) {
      cancel(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
    } finally {
      delivering = false;
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(CompositeMessage message) {
    if (callMetrics != null) {
      callMetrics.outboundMessage(-1);
    }
    if (!gatewayRoute.serverStreaming()) {
      CallAttributes.execute(eventLoop, () -> unaryResponse = message);
      return;
    }
    unsentBytes.addAndGet(message.size());
    CallAttributes.execute(eventLoop, () -> sendLine(message));
  }

  @Override
  public void close(Status status, Metadata trailers) {
    CallAttributes.execute(eventLoop, () -> end(status));
  }

  @Override
  public boolean isReady() {
    return !cancelled && unsentBytes.get() < readyThresholdBytes;
  }

  /**
   * Sets the unsent bytes at which {@link #isReady} turns false. Must be called before the first
   * message is sent.
   */
  @Override
  public void setOnReadyThreshold(int bytes) {
    readyThresholdBytes = bytes;
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public MethodDescriptor<RawRequest, CompositeMessage> getMethodDescriptor() {
    return method;
  }

  @Override
  public Attributes getAttributes() {
    return context.attributes();
  }

  @Override
  public void start(Sink openSink) {
    sink = openSink;
    pendingLines.forEach(line -> write(openSink, line));
    pendingLines.clear();
    if (endPending) {
      openSink.end();
    }
  }

  private void sendLine(CompositeMessage message) {
    if (ended) {
      return;
    }
    ByteString line = JsonMessageCodec.encode("{\"result\":", parseResponse(message), "}\n");
    unsentBytes.addAndGet(line.size() - message.size());
    emit(line);
  }

  private void emit(ByteString line) {
    Sink openSink = sink;
    if (openSink != null) {
      write(openSink, line);
      return;
    }
    pendingLines.add(line);
    httpResponse.complete(ServerHttpResponse.jsonLines(this));
  }

  private void write(Sink openSink, ByteString line) {
    openSink.write(line, () -> onWritten(line.size()));
  }

  private void onWritten(int bytes) {
    long remaining = unsentBytes.addAndGet(-bytes);
    if (!ended && remaining < readyThresholdBytes && remaining + bytes >= readyThresholdBytes) {
      listener.onReady();
    }
  }

  /** Ends the call with the given status and completes the HTTP response. */
  private void end(Status status) {
    if (ended) {
      return;
    }
    ended = true;
    if (callMetrics != null) {
      callMetrics.onClosed(status);
    }
    ScheduledFuture<?> deadlineTimer = deadline;
    if (deadlineTimer != null) {
      deadlineTimer.cancel(false);
    }
    boolean responseStarted = httpResponse.isDone();
    if (responseStarted && !status.isOk()) {
      ByteString line = ByteString.copyFromUtf8(JsonErrors.streamErrorLine(status));
      unsentBytes.addAndGet(line.size());
      emit(line);
    }
    if (responseStarted) {
      endStream();
    } else if (!status.isOk()) {
      httpResponse.complete(
          gatewayRoute.serverStreaming()
              ? JsonErrors.streamError(status)
              : JsonErrors.unaryError(status));
    } else if (gatewayRoute.serverStreaming()) {
      endStream();
      httpResponse.complete(ServerHttpResponse.jsonLines(this));
    } else {
      endUnary();
    }
  }

  private void endStream() {
    endPending = true;
    Sink openSink = sink;
    if (openSink != null) {
      openSink.end();
    }
  }

  private void endUnary() {
    CompositeMessage message = unaryResponse;
    unaryResponse = null;
    if (message == null) {
      httpResponse.complete(
          JsonErrors.unaryError(
              Status.INTERNAL.withDescription("unary call completed without a response")));
    } else if (message.size() < OFFLOAD_THRESHOLD_BYTES) {
      respondWith(message);
    } else {
      try {

        encodeExecutor.execute(() -> respondWith(message));
      } catch (RejectedExecutionException full) {
        httpResponse.complete(tooLarge());
      }
    }
  }

  /** Encodes a unary response and completes the HTTP response. May run on any thread. */
  private void respondWith(CompositeMessage message) {
    try {
      httpResponse.complete(
          ServerHttpResponse.json(200, JsonMessageCodec.encode("", parseResponse(message), "")));
    } catch (OutOfMemoryError e) {
      // Fail only this call; one oversized response should not stop the member.
      httpResponse.complete(tooLarge());
    } catch (RuntimeException e) {
      httpResponse.completeExceptionally(e);
    }
  }

  private static ServerHttpResponse tooLarge() {
    return JsonErrors.unaryError(RpcStatus.RESPONSE_TOO_LARGE);
  }

  private Message parseResponse(CompositeMessage message) {
    try {
      CodedInputStream in = message.toByteString().newCodedInput();
      in.setRecursionLimit(MAX_RESPONSE_DEPTH);
      return gatewayRoute.responsePrototype().getParserForType().parseFrom(in);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to parse a locally produced response", e);
    }
  }

  /** Cancels the call and notifies the listener. */
  private void cancel(Status status) {
    if (ended) {
      return;
    }
    cancelled = true;
    end(status);
    notifyListener(true);
  }

  /** Called when the response has been written or the client has disconnected. */
  private void onRequestDone() {
    cancel(Status.CANCELLED.withDescription("context canceled"));
    notifyListener(false);
  }

  private void notifyListener(boolean wasCancelled) {
    if (listenerNotified) {
      return;
    }
    listenerNotified = true;
    if (wasCancelled) {
      listener.onCancel();
    } else {
      listener.onComplete();
    }
  }
}
