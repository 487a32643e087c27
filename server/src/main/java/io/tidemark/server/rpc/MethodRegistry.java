package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.server.flow.AdmissionQueue.Ticket;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Maps gRPC method names to their handlers. The transport responds with UNIMPLEMENTED to any other
 * method.
 *
 * <p>Populated by one thread before the port opens, and read by all event loops afterwards.
 */
public final class MethodRegistry {
  /** The growth by decompression and parsing that the flat charge of a call covers. */
  private static final int INCLUDED_GROWTH_BYTES = 2 * 1024;

  private final Map<String, ServerMethodDefinition<RawRequest, ByteString>> byName =
      new HashMap<>();
  private final RequestParser parser;
  private final ResponseMarshaller responseMarshaller = new ResponseMarshaller();
  private final int maxMessageBytes;
  private final ClientRegistry clients;
  private final CallInterceptors interceptors;
  private RequestGate gate = RequestGate.OPEN;

  /** Creates a registry that accepts all calls, exports no metrics and logs no slow requests. */
  public MethodRegistry(int maxMessageBytes) {
    this(
        maxMessageBytes,
        maxMessageBytes,
        new ClientRegistry(),
        CallInterceptors.unobserved(
            ReadinessGate.alreadyOpen(), CallFilter.ALLOW_ALL, CallClassifier.BY_CONNECTION));
  }

  /**
   * Creates an empty registry.
   *
   * @param maxMessageBytes the request size limit; larger requests are rejected with the same error
   *     as in etcd
   * @param maxGrowthBytes the most heap that a parsed request may take beyond its encoded size
   * @param clients the accounts of the clients that call these methods
   */
  public MethodRegistry(
      int maxMessageBytes,
      long maxGrowthBytes,
      ClientRegistry clients,
      CallInterceptors interceptors) {
    this.maxMessageBytes = maxMessageBytes;
    this.clients = clients;
    this.interceptors = interceptors;
    this.parser = new RequestParser(maxMessageBytes, maxGrowthBytes);
  }

  /** Registers a unary or server-streaming method. */
  public <ReqT extends Message> MethodRegistry add(
      MethodDescriptor<ReqT, ?> method, RequestHandler<ReqT> handler) {
    return addRaw(method, MethodType.SERVER_STREAMING, gated(singleRequest(method, handler)));
  }

  /**
   * Like {@link #add}, for a method that is also served before the member has caught up with a
   * leader. Until then, its handler must trust neither the store nor the users and roles.
   */
  public <ReqT extends Message> MethodRegistry addWithoutReadinessGate(
      MethodDescriptor<ReqT, ?> method, RequestHandler<ReqT> handler) {
    return addRaw(method, MethodType.SERVER_STREAMING, singleRequest(method, handler));
  }

  private ServerCallHandler<RawRequest, ByteString> gated(
      ServerCallHandler<RawRequest, ByteString> handler) {
    return (call, headers) -> interceptors.readiness().interceptCall(call, headers, handler);
  }

  /**
   * gRPC is told that such a method streams, which makes no difference on the wire. It would
   * otherwise insist on sending one message itself, but a large one is sent in parts.
   */
  private <ReqT extends Message> ServerCallHandler<RawRequest, ByteString> singleRequest(
      MethodDescriptor<ReqT, ?> method, RequestHandler<ReqT> handler) {
    boolean timed =
        method.getType() == MethodType.UNARY && SlowCallLogger.isTimed(method.getFullMethodName());
    String name = method.getFullMethodName();
    @SuppressWarnings("unchecked") // the prototype is a ReqT
    ReqT prototype = (ReqT) prototype(method.getRequestMarshaller());
    Semaphore operationBytes = new Semaphore(Responder.MAX_OPERATION_BYTES);
    RequestHandler<ReqT> filtered =
        (request, responder) -> {
          EtcdError rejection = interceptors.filter().check(name, responder.headers(), request);
          if (rejection != null) {
            responder.fail(rejection);
          } else {
            gate.handle(name, request, responder, handler);
          }
        };
    return (call, headers) ->
        new SingleRequestListener<>(
            prototype,
            filtered,
            timed,
            call,
            new Responder(call, headers, interceptors, operationBytes));
  }

  /** Sets the gate of all methods with a single request. Must be called before the first call. */
  public void setGate(RequestGate requestGate) {
    gate = requestGate;
  }

  /** Registers a client-streaming or bidirectional method. Its handler must call {@link #audit}. */
  public MethodRegistry addClientStreaming(
      MethodDescriptor<?, ?> method, ServerCallHandler<RawRequest, ByteString> handler) {
    String name = method.getFullMethodName();
    return addRaw(
        method,
        method.getType(),
        gated((call, headers) -> {
          EtcdError rejection = interceptors.filter().check(name, headers, null);
          try {
            if (rejection == null) {
              classify(headers, call.getAttributes()).client().add(Usage.REQUESTS, 1);
              return handler.startCall(call, headers);
            }
            call.close(RpcStatus.of(rejection), new Metadata());
          } catch (InvalidMessageException e) {
            call.close(e.status(), new Metadata());
          }
          return new ServerCall.Listener<>() {};
        }));
  }

  /** Returns the default instance of the messages of a generated protobuf marshaller. */
  public static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
    return (Message)
        Objects.requireNonNull(((PrototypeMarshaller<?>) marshaller).getMessagePrototype());
  }

  private MethodRegistry addRaw(
      MethodDescriptor<?, ?> method,
      MethodType grpcType,
      ServerCallHandler<RawRequest, ByteString> handler) {
    MethodDescriptor<RawRequest, ByteString> descriptor =
        method.toBuilder(parser, responseMarshaller).setType(grpcType).build();
    interceptors.grpcMetrics().register(method);
    byName.put(descriptor.getFullMethodName(), ServerMethodDefinition.create(descriptor, handler));
    return this;
  }

  /** Returns a method by its full name, or null if it is not registered. */
  public @Nullable ServerMethodDefinition<RawRequest, ByteString> find(String methodName) {
    return byName.get(methodName);
  }

  /**
   * Reports the outcome of one request of a client-streaming call to the auditor, if there is one.
   *
   * @param error null if the request was accepted
   */
  public void audit(
      ServerCall<?, ?> call, Metadata credentials, Message request, @Nullable EtcdError error) {
    CallAuditor auditor = interceptors.auditor();
    if (auditor != null) {
      String method = call.getMethodDescriptor().getFullMethodName();
      auditor.onOutcome(
          new CallAuditor.Call(method, request, credentials, call.getAttributes(), null),
          error == null ? Status.OK : RpcStatus.of(error),
          null);
    }
  }

  /**
   * Determines the client and the options of a call.
   *
   * @throws InvalidMessageException if the metadata has an option with an unknown value
   */
  public CallClassifier.Classification classify(Metadata headers, Attributes attributes)
      throws InvalidMessageException {
    ClientOptions requested;
    try {
      requested = OptionHeaders.parse(headers);
    } catch (IllegalArgumentException e) {
      throw new InvalidMessageException(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
    }
    return interceptors.classifier().classify(headers, attributes, requested);
  }

  ClientAccount client(Metadata credentials, Attributes attributes) {
    return interceptors.classifier().classify(credentials, attributes, ClientOptions.NONE).client();
  }

  /** Returns whether the gRPC method at a path takes a stream of requests. */
  public boolean isClientStreaming(CharSequence path) {
    var method = find(path.toString().substring(Math.min(1, path.length())));
    return method != null && !method.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  public ClientRegistry clients() {
    return clients;
  }

  public ReadinessGate readiness() {
    return interceptors.readiness();
  }

  public GrpcServerMetrics grpcMetrics() {
    return interceptors.grpcMetrics();
  }

  /** Returns the maximum request size in bytes. Larger requests are rejected. */
  public int maxMessageBytes() {
    return maxMessageBytes;
  }

  /**
   * Parses a message of a stream. The caller must charge whatever it retains of it.
   *
   * @throws InvalidMessageException if the message is too large or malformed; the call should be
   *     closed with the exception's status
   */
  public <ReqT extends Message> ReqT parse(
      RawRequest rawRequest, ReqT prototype, Attributes attributes) throws InvalidMessageException {
    int growth = parser.decompressionBytes(rawRequest);
    if (growth > INCLUDED_GROWTH_BYTES) {
      ConnectionMemory memory = CallAttributes.memory(attributes);
      Ticket turn = memory.pool().expansions().newTicket(memory, growth, () -> {});
      if (!turn.enter()) {
        turn.end();
        memory.client().recordRejection(Limit.CLIENT_MEMORY);
        throw new InvalidMessageException(RpcStatus.of(EtcdError.TOO_MANY_REQUESTS));
      }
      endLater(turn, attributes);
    }
    var unused = parser.heapBytes(rawRequest, prototype);
    return parser.parse(rawRequest, prototype);
  }

  /**
   * Ends a turn after the event loop has served its connections again. One read can expand to 64
   * MB, and the turns thereby also bound the work of one iteration.
   */
  private static void endLater(Ticket turn, Attributes attributes) {
    CallAttributes.executeInNextIteration(CallAttributes.eventLoop(attributes), turn::end);
  }

  /** Thrown when a request message is too large or malformed, or its metadata is invalid. */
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

  private final class SingleRequestListener<ReqT extends Message>
      extends ServerCall.Listener<RawRequest> {
    private final ReqT prototype;
    private final RequestHandler<ReqT> handler;

    /** False for streams, and for methods that are expected to block, as Lock and Campaign are. */
    private final boolean timed;

    private final Responder responder;
    private final ConnectionMemory memory;
    private final Charge work;
    private final Charge growth;
    private @Nullable Ticket turn;
    private @Nullable RawRequest rawRequest;

    SingleRequestListener(
        ReqT prototype,
        RequestHandler<ReqT> handler,
        boolean timed,
        ServerCall<RawRequest, ByteString> call,
        Responder responder) {
      this.prototype = prototype;
      this.handler = handler;
      this.timed = timed;
      this.responder = responder;
      this.memory = CallAttributes.memory(call.getAttributes());
      this.work = memory.newCharge();
      this.growth = memory.newCharge();

      // Request two messages, to detect a client that sends more than one.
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
      rawRequest = null;
      work.set(CallKind.WORK_BYTES + received.bytes().size());
      responder.onResponded(this::onResponse);
      try {
        Flow flow = classify(responder.headers(), responder.attributes()).flow();
        grow(parser.decompressionBytes(received), () -> measure(received, flow));
      } catch (InvalidMessageException e) {
        responder.fail(e.status());
      }
    }

    /** A stream may use its request again. A response that does so charges it itself. */
    private void onResponse() {
      if (timed) {
        work.release();
        growth.release();
      }
    }

    /** Waits for a turn, charges the bytes, and runs the action that allocates them. */
    private void grow(long bytes, Runnable action) {
      endTurn();
      if (bytes <= INCLUDED_GROWTH_BYTES) {
        growth.release();
        action.run();
        return;
      }
      Runnable charged =
          responder
              .scope()
              .bind(() -> {
                growth.set(bytes);
                if (!memory.isClosed()) {
                  action.run();
                }
              });
      growth.release();
      // A client that does not read its response must not keep other requests waiting.
      Executor eventLoop = CallAttributes.eventLoop(responder.attributes());
      responder.onResponded(() -> CallAttributes.execute(eventLoop, this::endTurn));
      Ticket next = memory.pool().expansions().newTicket(memory, bytes, charged);
      turn = next;
      if (next.enter()) {
        charged.run();
      }
    }

    private void endTurn() {
      Ticket ended = turn;
      if (ended != null) {
        turn = null;
        endLater(ended, responder.attributes());
      }
    }

    private void measure(RawRequest received, Flow flow) {
      try {
        long heapBytes = parser.heapBytes(received, prototype);
        grow(
            Math.max(heapBytes, received.size()) - received.bytes().size(),
            () -> handle(received, heapBytes, flow));
      } catch (InvalidMessageException e) {
        boolean tooLarge = e.status().getCode() == Status.Code.INVALID_ARGUMENT;
        responder.reject(tooLarge ? Limit.WRITE_SIZE : null, e.status());
      }
    }

    private void handle(RawRequest received, long heapBytes, Flow flow) {
      if (!timed) {
        endTurn(); // the call may wait for another client
      }
      try {
        ReqT message = parser.parse(received, prototype);
        responder.onRequest(message, flow, received.bytes().size(), heapBytes, timed);
        handler.handle(message, responder);
      } catch (InvalidMessageException e) {
        responder.fail(e.status());
      } catch (RuntimeException e) {
        responder.failInternal(e);
      }
    }

    @Override
    public void onCancel() {
      endTurn();
      work.release();
      growth.release();
      responder.notifyDone();
    }

    @Override
    public void onComplete() {
      onCancel();
    }
  }
}
