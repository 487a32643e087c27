package io.tidemark.raftcore.ratis.handler;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * One incoming call of Ratis's server protocol, between gRPC and Ratis's service. Validates the
 * header of each request and counts the traffic; a subclass does the rest in {@link #onRequest} and
 * {@link #onResponse}.
 *
 * <p>Requests arrive one at a time, on the call's executor. Ratis responds on any thread.
 */
abstract class RaftCall<Q extends MessageLite, R extends MessageLite>
    extends ServerCall.Listener<Q> {
  private final RaftRequestValidator validator;
  private final Function<Q, RaftRpcRequestProto> header;
  private final Metadata metadata;
  private final Responses responses;
  private final boolean unary;
  private ServerCall.Listener<Q> ratis = new ServerCall.Listener<>() {};
  private @Nullable Q unaryRequest;
  private boolean aborted;
  private volatile boolean responded;

  /** Set by the first request, before any response is sent. */
  private volatile PeerMetrics.@Nullable Peer peer;

  RaftCall(
      RaftRequestValidator validator,
      ServerCall<Q, R> call,
      Metadata metadata,
      Function<Q, RaftRpcRequestProto> header) {
    this.validator = validator;
    this.header = header;
    this.metadata = metadata;
    this.responses = new Responses(call);
    this.unary = call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  /** Starts the call in Ratis's service, and returns this listener. */
  final ServerCall.Listener<Q> start(ServerCallHandler<Q, R> service) {
    ratis = service.startCall(responses, metadata);
    return this;
  }

  /**
   * Handles a request whose header is valid, with {@link #forward}, {@link #respond}, {@link #skip}
   * or {@link #abort}.
   */
  abstract void onRequest(Q request);

  /** Returns what to send in place of a response of Ratis. */
  R onResponse(R response) {
    return response;
  }

  /** Called when Ratis is ready for the next request, which the action asks gRPC for. */
  void onReadyForRequest(Runnable readNext) {
    readNext.run();
  }

  /** Called before a call fails because Ratis has thrown an exception. */
  void onFailure(Throwable cause) {}

  /** Called when the call has ended, for any reason. */
  void onEnd() {}

  /** Returns whether a response has been sent. Thread-safe. */
  final boolean hasResponded() {
    return responded;
  }

  /** Lets Ratis process a request of a stream, on this thread. */
  final void forward(Q request) {
    ratis.onMessage(request);
  }

  /** Runs a handler, and sends the responses of Ratis only once it has returned. */
  final void deferResponses(Runnable handler) {
    responses.defer();
    try {
      handler.run();
    } finally {
      responses.sendDeferred();
    }
  }

  /** Completes a unary call without Ratis. The handler throws if the log has been closed. */
  final void respond(Supplier<R> handler) {
    try {
      R response = handler.get();
      responses.sendHeaders(new Metadata());
      responses.sendMessage(response);
      responses.close(Status.OK, new Metadata());
    } catch (RuntimeException e) {
      abort(Status.UNAVAILABLE.withDescription(e.toString()));
    }
  }

  /** Runs the handler of a request while no message of another term is being processed. */
  final void runFenced(TermFence fence, long term, Runnable handler) {
    if (!fence.tryRun(term, handler)) {
      abort(
          Status.ABORTED.withDescription(
              "timed out waiting for a message of another term to be processed"));
    }
  }

  /** Responds to a request of a stream without Ratis, and asks for the next one. */
  final void respondAndContinue(R response) {
    responses.sendMessage(response);
    skip();
  }

  /** Asks for the next request of a stream without a response to this one. */
  final void skip() {
    responses.request(1);
  }

  /** Fails the call. Ratis sees a cancellation, and its further responses are dropped. */
  final void abort(Status status) {
    aborted = true;
    responses.close(status, new Metadata());
    ratis.onCancel();
    ratis = new ServerCall.Listener<>() {};
  }

  @Override
  public final void onMessage(Q request) {
    if (aborted) {
      return;
    }
    if (unary) {
      unaryRequest = request;
      ratis.onMessage(request);
    } else {
      validateAndHandle(request);
    }
  }

  @Override
  public final void onHalfClose() {
    if (unaryRequest == null) {
      ratis.onHalfClose();
    } else {
      validateAndHandle(unaryRequest);
    }
  }

  private void validateAndHandle(Q request) {
    RaftRpcRequestProto requestHeader = header.apply(request);
    PeerMetrics.Peer sender = peer;
    // The metadata belongs to the call, so it is checked only with the first request.
    String error = validator.validate(requestHeader, sender == null ? metadata : null);
    if (error != null) {
      abort(Status.FAILED_PRECONDITION.withDescription(error));
      return;
    }
    if (sender == null) {
      sender = validator.metrics().peer(requestHeader.getRequestorId().toStringUtf8());
      peer = sender;
    }
    sender.recordReceived(request.getSerializedSize());
    onRequest(request);
  }

  @Override
  public final void onCancel() {
    PeerMetrics.Peer sender = peer;
    if (sender != null && !aborted) {
      sender.recordReceiveFailure();
    }
    onEnd();
    ratis.onCancel();
  }

  @Override
  public final void onComplete() {
    onEnd();
    ratis.onComplete();
  }

  /** The call as Ratis sees it. Its lock orders the responses with an abort. */
  private final class Responses extends SimpleForwardingServerCall<Q, R> {
    @GuardedBy("this")
    private boolean closed;

    /** Null unless responses are being deferred. */
    @GuardedBy("this")
    private @Nullable List<R> deferred;

    Responses(ServerCall<Q, R> call) {
      super(call);
    }

    synchronized void defer() {
      deferred = new ArrayList<>();
    }

    synchronized void sendDeferred() {
      List<R> messages = deferred;
      deferred = null;
      if (messages != null) {
        messages.forEach(this::sendMessage);
      }
    }

    @Override
    public void request(int count) {
      onReadyForRequest(() -> super.request(count));
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      PeerMetrics.Peer recipient = peer;
      if (deferred != null) {
        deferred.add(message);
      } else if (!closed && recipient != null) {
        R response = onResponse(message);
        recipient.recordSent(response.getSerializedSize());
        responded = true;
        super.sendMessage(response);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (status.getCause() != null) {
        onFailure(status.getCause());
      }
      sendDeferred();
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }
}
