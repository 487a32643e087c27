package io.tidemark.server.rpc;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.transport.limits.InboundBytesLimiter;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The methods that this member serves; every other one is answered UNIMPLEMENTED by the transport.
 * Built once by one thread before the port opens, read by all event loops afterwards.
 */
public final class MethodRegistry extends HandlerRegistry {
  private final Map<String, ServerMethodDefinition<RawRequest, CompositeMessage>> byName =
      new HashMap<>();
  private final RawRequestMarshaller requestMarshaller;
  private final CompositeMessageMarshaller responseMarshaller = new CompositeMessageMarshaller();
  private final int maxMessageBytes;
  private final CallFilter callFilter;
  private final GrpcServerMetrics grpcMetrics;
  private final SlowCallLogger slowCallLogger;
  private final ReadinessGate readiness;

  /** Methods that are always taken, and whose calls nobody asks about. */
  public MethodRegistry(int maxMessageBytes) {
    this(
        maxMessageBytes,
        CallFilter.ALLOW_ALL,
        new GrpcServerMetrics(new MetricRegistry(), false),
        SlowCallLogger.DISABLED,
        ReadinessGate.alreadyOpen());
  }

  /**
   * @param maxMessageBytes larger requests are refused in etcd's words
   * @param callFilter asked before a call gets to its handler
   * @param grpcMetrics counts the calls
   * @param slowCallLogger hears how long they took
   * @param readiness no call reaches its handler before this gate is open
   */
  public MethodRegistry(
      int maxMessageBytes,
      CallFilter callFilter,
      GrpcServerMetrics grpcMetrics,
      SlowCallLogger slowCallLogger,
      ReadinessGate readiness) {
    this.maxMessageBytes = maxMessageBytes;
    this.callFilter = callFilter;
    this.grpcMetrics = grpcMetrics;
    this.slowCallLogger = slowCallLogger;
    this.readiness = readiness;
    this.requestMarshaller = new RawRequestMarshaller(maxMessageBytes);
  }

  /** One request, one or more reply messages. */
  public <Q extends MessageLite> MethodRegistry add(
      MethodDescriptor<Q, ?> method, Parser<Q> parser, RequestHandler<Q> handler) {
    String name = method.getFullMethodName();
    RequestHandler<Q> filtered =
        (request, responder) -> {
          EtcdError rejection = callFilter.check(name, request);
          if (rejection != null) {
            responder.fail(rejection);
          } else {
            handler.handle(request, responder);
          }
        };
    return addRaw(
        method, (call, headers) -> new SingleRequestListener<>(parser, filtered, call, headers));
  }

  /** A stream of requests. */
  public MethodRegistry addClientStreaming(
      MethodDescriptor<?, ?> method, ServerCallHandler<RawRequest, CompositeMessage> handler) {
    String name = method.getFullMethodName();
    return addRaw(
        method,
        (call, headers) -> {
          EtcdError rejection = callFilter.check(name, null);
          if (rejection == null) {
            return handler.startCall(call, headers);
          }
          call.close(RpcStatus.of(rejection), new Metadata());
          return new ServerCall.Listener<>() {};
        });
  }

  private MethodRegistry addRaw(
      MethodDescriptor<?, ?> method, ServerCallHandler<RawRequest, CompositeMessage> handler) {
    MethodDescriptor<RawRequest, CompositeMessage> descriptor =
        method.toBuilder(requestMarshaller, responseMarshaller).build();
    grpcMetrics.register(descriptor);
    byName.put(
        descriptor.getFullMethodName(),
        ServerMethodDefinition.create(
            descriptor, (call, headers) -> readiness.interceptCall(call, headers, handler)));
    return this;
  }

  @Override
  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
      String methodName, @Nullable String authority) {
    return byName.get(methodName);
  }

  /** The method of this name, for callers that don't come over the wire; null if not served. */
  public @Nullable ServerMethodDefinition<RawRequest, CompositeMessage> find(String methodName) {
    return byName.get(methodName);
  }

  public ReadinessGate readiness() {
    return readiness;
  }

  public GrpcServerMetrics grpcMetrics() {
    return grpcMetrics;
  }

  /** Largest request; the handlers refuse what is larger. */
  public int maxMessageBytes() {
    return maxMessageBytes;
  }

  /**
   * Parses a message of a streaming call.
   *
   * @throws InvalidMessageException when it is too large or broken; its status ends the call
   */
  public <Q extends MessageLite> Q parse(RawRequest rawRequest, Parser<Q> parser)
      throws InvalidMessageException {
    if (rawRequest.isOversize()) {
      throw new InvalidMessageException(
          RpcStatus.tooLarge(rawRequest.oversizeBytes(), maxMessageBytes));
    }
    try {
      return parser.parseFrom(rawRequest.bytes());
    } catch (InvalidProtocolBufferException e) {
      throw new InvalidMessageException(RpcStatus.malformed(String.valueOf(e.getMessage())));
    }
  }

  /** A request that can't be read. */
  public static final class InvalidMessageException extends Exception {
    private static final long serialVersionUID = 1;
    private final transient Status status;

    InvalidMessageException(Status status) {
      super(status.getDescription(), null, false, false);
      this.status = status;
    }

    public Status status() {
      return status;
    }
  }

  private final class SingleRequestListener<Q extends MessageLite>
      extends ServerCall.Listener<RawRequest> {
    private final Parser<Q> parser;
    private final RequestHandler<Q> handler;
    private final Responder responder;
    private @Nullable RawRequest rawRequest;

    SingleRequestListener(
        Parser<Q> parser,
        RequestHandler<Q> handler,
        ServerCall<RawRequest, CompositeMessage> call,
        Metadata headers) {
      this.parser = parser;
      this.handler = handler;
      this.responder = new Responder(call, headers, slowCallLogger);
      // The transport holds the message back until the client has ended its half. It is in the
      // middle of reading when it finds out that it is too much, so the refusal comes behind that.
      InboundBytesLimiter.retainUntilClose(
          () ->
              CallAttributes.eventLoop(call.getAttributes())
                  .execute(() -> responder.fail(EtcdError.TOO_MANY_REQUESTS)));
      // two, so that a client that sends more than one message is found out
      call.request(2);
    }

    @Override
    public void onMessage(RawRequest message) {
      if (rawRequest != null) {
        responder.fail(Status.INTERNAL.withDescription("more than one request message"));
        return;
      }
      rawRequest = message;
    }

    @Override
    public void onHalfClose() {
      RawRequest received = rawRequest;
      if (received == null) {
        responder.fail(Status.INTERNAL.withDescription("no request message"));
        return;
      }
      rawRequest = new RawRequest(ByteString.EMPTY, 0);
      try {
        Q message = parse(received, parser);
        responder.onRequest(message);
        handler.handle(message, responder);
      } catch (InvalidMessageException e) {
        responder.fail(e.status());
      }
    }

    @Override
    public void onReady() {
      responder.notifyReady();
    }

    @Override
    public void onCancel() {
      responder.notifyDone();
    }

    @Override
    public void onComplete() {
      responder.notifyDone();
    }
  }
}
