package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.GrpcServerMetrics;
import io.tidemark.server.rpc.RawRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adapts an HTTP/JSON request to a gRPC {@link ServerCall}, so that the gRPC handlers serve it
 * unchanged. The response is one JSON document for a unary call, and one line of JSON per message
 * for a server-streaming call.
 *
 * <p>The call {@linkplain #isReady is ready} while the socket has taken all its messages.
 *
 * <p>Confined to the connection's event loop, except that any thread may send, close, request
 * messages and query the state of the call.
 */
final class GatewayCall extends ServerCall<RawRequest, ByteString> {
  private static final Logger LOG = LoggerFactory.getLogger(GatewayCall.class);

  /** The requests after which a stream lets the event loop serve its other connections. */
  private static final int REQUESTS_PER_TURN = 32;

  private final GatewayRoute gatewayRoute;
  private final MethodDescriptor<RawRequest, ByteString> method;
  private final HttpRequestContext context;
  private final ScheduledExecutorService eventLoop;
  private final JsonResponseWriter responseWriter;
  private final Attributes attributes;
  private final JsonRequestReader requestReader;
  private final GrpcServerMetrics.@Nullable CallMetrics callMetrics;
  private final AtomicInteger requestedMessages = new AtomicInteger();
  private final AtomicInteger unsentMessages = new AtomicInteger();
  private volatile boolean cancelled;

  private Listener<RawRequest> listener = new Listener<>() {};
  private boolean delivering;
  private int deliveredInTurn;
  private boolean halfClosed;
  private boolean ended;
  private boolean listenerNotified;
  private @Nullable ScheduledFuture<?> deadline;

  /** The response of a unary call, held until the call is closed. */
  private @Nullable ByteString unaryResponse;

  GatewayCall(
      GatewayRoute gatewayRoute,
      MethodDescriptor<RawRequest, ByteString> method,
      HttpRequestContext context,
      JsonRequestReader requestReader,
      GrpcServerMetrics.@Nullable CallMetrics callMetrics) {
    this.gatewayRoute = gatewayRoute;
    this.method = method;
    this.context = context;
    this.eventLoop = CallAttributes.eventLoop(context.attributes());
    this.requestReader = requestReader;
    this.callMetrics = callMetrics;
    this.responseWriter =
        new JsonResponseWriter(gatewayRoute, CallAttributes.memory(context.attributes()));
    this.attributes =
        context.attributes().toBuilder()
            .set(CallAttributes.RESPONSE_WRITER, headers -> responseWriter)
            .build();
  }

  CompletableFuture<ServerHttpResponse> response() {
    return responseWriter.response();
  }

  /**
   * Starts the call on the given handler.
   *
   * @param timeoutNanos the timeout of the call, or {@link GatewayHeaders#NO_TIMEOUT}
   */
  void start(
      ServerCallHandler<RawRequest, ByteString> handler, Metadata headers, long timeoutNanos) {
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
    context.onDisconnect(this::onDisconnect);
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
      while (requestedMessages.get() > 0
          && !ended
          && !halfClosed
          && deliveredInTurn < REQUESTS_PER_TURN) {
        RawRequest next = requestReader.next();
        if (next == null) {
          if (!requestReader.isExhausted()) {
            return;
          }
          halfClosed = true;
          context.markBodyDropped(); // the call charges the message
          listener.onHalfClose();
        } else {
          requestedMessages.decrementAndGet();
          if (++deliveredInTurn == REQUESTS_PER_TURN) {
            CallAttributes.executeInNextIteration(eventLoop, this::startTurn);
          }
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

  private void startTurn() {
    deliveredInTurn = 0;
    deliverRequests();
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(ByteString message) {
    if (callMetrics != null) {
      callMetrics.outboundMessage(-1);
    }
    if (!gatewayRoute.serverStreaming()) {
      CallAttributes.execute(eventLoop, () -> unaryResponse = ended ? null : message);
      return;
    }
    unsentMessages.incrementAndGet();
    CallAttributes.execute(
        eventLoop,
        () -> {
          responseWriter.addMessage(List.of(message));
          responseWriter.send(this::onWritten);
        });
  }

  @Override
  public void close(Status status, Metadata trailers) {
    // A handler cancels a stream that can deliver nothing more, which is no error of its response.
    boolean finished = gatewayRoute.serverStreaming() && status.getCode() == Status.Code.CANCELLED;
    CallAttributes.execute(eventLoop, () -> end(finished ? Status.OK : status));
  }

  @Override
  public boolean isReady() {
    return !cancelled && !hasBacklog();
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public MethodDescriptor<RawRequest, ByteString> getMethodDescriptor() {
    return method;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  private void onWritten() {
    if (unsentMessages.decrementAndGet() == 0 && !ended) {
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
    responseWriter.end(status, unaryResponse);
    unaryResponse = null;
  }

  private void cancel(Status status) {
    if (ended) {
      return;
    }
    cancelled = true;
    end(status);
    notifyListener();
  }

  private boolean hasBacklog() {
    return unsentMessages.get() > 0;
  }

  private void onDisconnect() {
    if (!ended) {
      if (hasBacklog()) {
        responseWriter.abort();
      }
      cancel(Status.CANCELLED.withDescription("context canceled"));
    }
  }

  /** Called when the response has been written or the client has disconnected. */
  private void onRequestDone() {
    cancel(Status.CANCELLED.withDescription("context canceled"));
    responseWriter.abort();
    notifyListener();
  }

  private void notifyListener() {
    if (listenerNotified) {
      return;
    }
    listenerNotified = true;
    if (cancelled) {
      listener.onCancel();
    } else {
      listener.onComplete();
    }
  }
}
