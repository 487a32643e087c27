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
  private final RawRequestMarshaller requests;
  private final CompositeMessageMarshaller replies = new CompositeMessageMarshaller();
  private final int messageBytesMax;
  private final CallFilter limits;
  private final GrpcServerMetrics tallies;
  private final SlowCallLogger slow;
  private final ReadinessGate readiness;

  /** Methods that are always taken, and whose calls nobody asks about. */
  public MethodRegistry(int messageBytesMax) {
    this(
        messageBytesMax,
        CallFilter.NONE,
        new GrpcServerMetrics(new MetricRegistry(), false),
        SlowCallLogger.UNNOTICED,
        ReadinessGate.opened());
  }

  /**
   * @param messageBytesMax larger requests are refused in etcd's words
   * @param limits asked before a call gets to its handler
   * @param tallies counts the calls
   * @param slow hears how long they took
   * @param readiness the transport and the gateway start no call before it is open
   */
  public MethodRegistry(
      int messageBytesMax,
      CallFilter limits,
      GrpcServerMetrics tallies,
      SlowCallLogger slow,
      ReadinessGate readiness) {
    this.messageBytesMax = messageBytesMax;
    this.limits = limits;
    this.tallies = tallies;
    this.slow = slow;
    this.readiness = readiness;
    this.requests = new RawRequestMarshaller(messageBytesMax);
  }

  /** One request, one or more reply messages. */
  public <Q extends MessageLite> MethodRegistry add(
      MethodDescriptor<Q, ?> method, Parser<Q> parser, RequestHandler<Q> handler) {
    String name = method.getFullMethodName();
    RequestHandler<Q> limited =
        (request, reply) -> {
          EtcdError refusal = limits.refusal(name, request);
          if (refusal != null) {
            reply.fail(refusal);
          } else {
            handler.answer(request, reply);
          }
        };
    return raw(
        method, (call, headers) -> new SingleRequestListener<>(parser, limited, call, headers));
  }

  /** A stream of requests. */
  public MethodRegistry addStream(
      MethodDescriptor<?, ?> method, ServerCallHandler<RawRequest, CompositeMessage> handler) {
    String name = method.getFullMethodName();
    return raw(
        method,
        (call, headers) -> {
          EtcdError refusal = limits.refusal(name, null);
          if (refusal == null) {
            return handler.startCall(call, headers);
          }
          call.close(RpcStatus.of(refusal), new Metadata());
          return new ServerCall.Listener<>() {};
        });
  }

  private MethodRegistry raw(
      MethodDescriptor<?, ?> method, ServerCallHandler<RawRequest, CompositeMessage> handler) {
    MethodDescriptor<RawRequest, CompositeMessage> raw =
        method.toBuilder(requests, replies).build();
    tallies.add(raw);
    byName.put(raw.getFullMethodName(), ServerMethodDefinition.create(raw, handler));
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

  public GrpcServerMetrics tallies() {
    return tallies;
  }

  /** Largest request; the handlers refuse what is larger. */
  public int messageBytesMax() {
    return messageBytesMax;
  }

  /**
   * Parses a message of a streaming call.
   *
   * @throws InvalidMessageException when it is too large or broken; its status ends the call
   */
  public <Q extends MessageLite> Q parse(RawRequest request, Parser<Q> parser)
      throws InvalidMessageException {
    if (request.isOversize()) {
      throw new InvalidMessageException(
          RpcStatus.tooLarge(request.oversizeBytes(), messageBytesMax));
    }
    try {
      return parser.parseFrom(request.bytes());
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
    private final Responder reply;
    private @Nullable RawRequest request;

    SingleRequestListener(
        Parser<Q> parser,
        RequestHandler<Q> handler,
        ServerCall<RawRequest, CompositeMessage> call,
        Metadata headers) {
      this.parser = parser;
      this.handler = handler;
      this.reply = new Responder(call, headers, slow);
      // The transport holds the message back until the client has ended its half. It is in the
      // middle of reading when it finds out that it is too much, so the refusal comes behind that.
      InboundBytesLimiter.keep(
          () ->
              CallAttributes.of(call.getAttributes())
                  .execute(() -> reply.fail(EtcdError.TOO_MANY_REQUESTS)));
      // two, so that a client that sends more than one message is found out
      call.request(2);
    }

    @Override
    public void onMessage(RawRequest message) {
      if (request != null) {
        reply.fail(Status.INTERNAL.withDescription("more than one request message"));
        return;
      }
      request = message;
    }

    @Override
    public void onHalfClose() {
      RawRequest received = request;
      if (received == null) {
        reply.fail(Status.INTERNAL.withDescription("no request message"));
        return;
      }
      request = new RawRequest(ByteString.EMPTY, 0);
      try {
        Q message = parse(received, parser);
        reply.begin(message);
        handler.answer(message, reply);
      } catch (InvalidMessageException e) {
        reply.fail(e.status());
      }
    }

    @Override
    public void onReady() {
      reply.ready();
    }

    @Override
    public void onCancel() {
      reply.ended();
    }

    @Override
    public void onComplete() {
      reply.ended();
    }
  }
}
