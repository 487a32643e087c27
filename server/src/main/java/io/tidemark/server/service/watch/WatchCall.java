package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Flow;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MessagePartWriter;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One gRPC Watch stream, comparable to etcd's {@code serverWatchStream}. All its ready responses go
 * into one buffer, and the next buffer is filled when the socket has taken that one (backpressure).
 * The pool is charged for a buffer that waits. A client that half-closes keeps receiving events
 * until its last watcher ends; a cancelled call is released immediately.
 *
 * <p>Confined to the connection's event loop, except for {@link #terminate}.
 *
 * <p>See also etcd's {@code sendLoop} and {@code recvLoop}.
 */
final class WatchCall extends ServerCall.Listener<RawRequest>
    implements LeaderLossMonitor.TerminableStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchCall.class);
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

  /** The requests after which a stream waits for its next turn in the scheduler. */
  static final int REQUESTS_PER_TURN = 64;

  /** The bytes that the scheduler charges for handling a request. */
  private static final long REQUEST_COST = 1024;

  /** The heap of a buffer that is queued in the transport, however small it is. */
  static final int BUFFER_OVERHEAD_BYTES = 300;

  /**
   * Identifies etcd's Go client, which reassembles fragmented watch responses even if it did not
   * request them. Only calls with this header get unrequested fragments: another client might
   * mistake a fragment for a whole revision, and lose events when it resumes after that revision.
   */
  private static final Metadata.Key<String> CLIENT_API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  private final ServerCall<RawRequest, CompositeMessage> call;
  private final StreamAuthorizer authorizer;
  private final WatchService service;
  private final ScheduledExecutorService eventLoop;
  private final WatchSendScheduler scheduler;
  private final WatchStream stream;
  private final ConnectionMemory memory;
  private final Charge unsentBytes;
  private final Charge requestBytes;
  private final MessagePartWriter writer;

  private final boolean javaClient;
  private final CallScope scope = new CallScope();
  private final LongPredicate hasCapacity = this::reserve;

  /** Returns the options for a new watcher. Replaced when the call starts. */
  private Supplier<ClientOptions> options = () -> ClientOptions.NONE;

  private boolean requestsPaused;
  private int requestsInTurn;
  private boolean sendScheduled;

  /** Whether the stream may have responses for which it will not signal. */
  private boolean mustPoll;

  /** The size of the buffer that is being filled, or that the socket has yet to take. */
  private long bufferBytes;

  /** Whether a watcher was rejected for its credentials, on which jetcd opens another stream. */
  private boolean denied;

  private boolean closed;

  WatchCall(
      ServerCall<RawRequest, CompositeMessage> call,
      Metadata headers,
      WatchService service,
      ScheduledExecutorService eventLoop,
      WatchSendScheduler scheduler) {
    this.call = call;
    this.authorizer = service.newAuthorizer(headers, call.getAttributes());
    this.service = service;
    this.eventLoop = eventLoop;
    this.scheduler = scheduler;
    this.stream = service.openStream(call.getAttributes(), authorizer, this::scheduleSend);
    if (headers.containsKey(CLIENT_API_VERSION)) {
      stream.allowUnrequestedFragments();
    }
    this.memory = CallAttributes.memory(call.getAttributes());
    this.unsentBytes = memory.newBufferCharge();
    this.requestBytes = memory.newCharge();
    Charge watcherBytes = memory.newCharge();
    stream.setMemory(
        bytes -> {
          watcherBytes.set(bytes);
          return true;
        });
    this.writer = CallAttributes.newPartWriter(call.getAttributes(), headers);
    this.javaClient = String.valueOf(headers.get(USER_AGENT)).contains("grpc-java");
  }

  /** Starts reading requests. The member must be able to verify the call's credentials by now. */
  void start(Metadata headers) {
    try {
      CallClassifier.Classification classification =
          service.methodRegistry().classify(headers, call.getAttributes());
      options = classification.options();
      stream.setFlow(classification.flow());
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    call.sendHeaders(new Metadata());
    call.request(1);
  }

  /** Starts the call after a read barrier, whether or not that passes. */
  void startAfter(CompletableFuture<?> barrier, Metadata headers) {
    Runnable start = scope.bind(() -> start(headers));
    Futures.logFailure(
        barrier.handle((passed, failed) -> start).thenAcceptAsync(Runnable::run, eventLoop));
  }

  @Override
  public void onMessage(RawRequest message) {
    if (closed) {
      return;
    }
    flow().client().add(Usage.REQUESTS, 1);
    flow().client().add(Usage.RECEIVED_BYTES, message.bytes().size());
    try {
      handle(
          service
              .methodRegistry()
              .parse(message, WatchRequest.getDefaultInstance(), call.getAttributes()));
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    requestsPaused = true;
    requestsInTurn++;
    // Netty flushes the connection when it has finished reading, and the response joins that write.
    if (sendScheduled) {
      send();
    } else {
      checkRequests();
    }
  }

  @Override
  public void onHalfClose() {
    stream.halfClose();
  }

  @Override
  public void onCancel() {
    bufferBytes = 0;
    cleanUp();
  }

  @Override
  public void onComplete() {
    onCancel();
  }

  Flow flow() {
    return stream.flow();
  }

  private void scheduleSend() {
    mustPoll = true;
    if (bufferBytes == 0) {
      enqueue();
    }
  }

  private void enqueue() {
    if (!sendScheduled && !closed) {
      sendScheduled = true;
      scheduler.enqueue(this);
    }
  }

  /** Called by the scheduler, which then calls {@link #flush}. Returns the cost in bytes. */
  long runSend() {
    sendScheduled = false;
    requestsInTurn = 0;
    long written = send();
    return written + requestsInTurn * REQUEST_COST;
  }

  /** Flushes the connection, unless the socket has taken this call's buffer already. */
  void flush() {
    if (bufferBytes > 0) {
      writer.flush();
    }
    if (bufferBytes > 0) {
      mustPoll = true;
      stream.onUnwritable();
      unsentBytes.set(bufferBytes + BUFFER_OVERHEAD_BYTES);
    }
  }

  @Override
  public void terminate(Status status) {
    CallAttributes.execute(eventLoop, () -> end(status));
  }

  /** Writes the next buffer if the previous one is sent. A failure closes only this call. */
  private long send() {
    try {
      long written = bufferBytes == 0 && !closed ? writeBuffer() : 0;
      checkRequests();
      return written;
    } catch (RuntimeException | Error failure) {
      LOG.warn("closing watch stream after an error", failure);
      bufferBytes = 0;
      abort();
      return 0;
    }
  }

  private long writeBuffer() {
    mustPoll = false;
    long bufferStartNanos = System.nanoTime();
    List<CompositeMessage> responses = new ArrayList<>();
    for (WatchMessage message = poll(); message != null; message = poll()) {
      bufferBytes += scheduler.encoder().encode(message, responses);
      service.recordDelay(message, bufferStartNanos);
    }
    if (closed || responses.isEmpty()) {
      bufferBytes = 0;
      if (!mustPoll && stream.isFinished()) {
        finish();
      }
      return 0;
    }
    long bytes = bufferBytes;
    mustPoll |= stream.isFinished();
    flow().client().add(Usage.SENT_BYTES, bytes);
    service.recordSent(responses.size(), bytes);
    writer.writeMessages(responses, this::onWritten);
    return bytes;
  }

  private void onWritten() {
    bufferBytes = 0;
    unsentBytes.release();
    if (mustPoll) {
      scheduleSend();
    }
  }

  /** Returns the next message, or null if there is none for this buffer. May end the call. */
  private @Nullable WatchMessage poll() {
    WatchMessage message = stream.poll(hasCapacity);
    if (message instanceof WatchMessage.Rejected rejected) {
      denied |=
          rejected.reason().contains(EtcdError.PERMISSION_DENIED.message())
              || rejected.reason().contains(EtcdError.INVALID_AUTH_TOKEN.message());
    }
    return message;
  }

  /** Returns whether the buffer has room. Its first message may have any size. */
  private boolean reserve(long bytes) {
    boolean fits = bufferBytes == 0 || bufferBytes + bytes <= memory.partBytes();
    mustPoll |= !fits;
    return fits;
  }

  /** Charges the requests that await a response, and reads another if there is room for it. */
  private void checkRequests() {
    if (requestsInTurn >= REQUESTS_PER_TURN) {
      enqueue();
    }
    requestBytes.set(closed ? 0 : stream.pendingRequestBytes());
    if (!closed
        && requestsPaused
        && requestsInTurn < REQUESTS_PER_TURN
        && stream.acceptsRequests()) {
      requestsPaused = false;
      call.request(1);
    }
  }

  /**
   * Ends a stream that can deliver nothing more. etcd leaves it open, and jetcd must not notice the
   * difference: it reports OK to a watcher's listener even after it has closed the watcher, and it
   * applies any status to a watcher that it has moved to another stream.
   */
  private void finish() {
    if (!javaClient) {
      end(Status.OK);
    } else if (!denied) {
      end(Status.CANCELLED.withDescription("etcdserver: watch canceled"));
    }
  }

  private void handle(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(request.getCreateRequest());
      case CANCEL_REQUEST -> stream.cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> stream.requestProgressAll();
      case REQUESTUNION_NOT_SET -> LOG.trace("empty watch request ignored");
    }
  }

  /**
   * Creates a watcher. Authorization uses the range end as the client sent it, so an open-ended
   * range requires an open-ended permission.
   */
  private void create(WatchCreateRequest request) {
    ByteString key = request.getKey().isEmpty() ? FIRST_KEY : request.getKey();
    WatchSpec spec = toSpec(key, request);
    EtcdError rejection = authorizer.authorizeCreate(spec.range());

    service.methodRegistry().audit(call, authorizer.credentials(), request, rejection);
    if (rejection == null) {
      stream.create(spec);
    } else {
      stream.reject(RpcStatus.toGoErrorString(rejection));
    }
  }

  private WatchSpec toSpec(ByteString key, WatchCreateRequest request) {
    KeyRange range = new KeyRange(key, request.getRangeEnd());
    return new WatchSpec(
        range,
        request.getStartRevision(),
        request.getWatchId(),
        request.getProgressNotify(),
        request.getFiltersList().contains(WatchCreateRequest.FilterType.NOPUT),
        request.getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE),
        request.getPrevKv(),
        request.getFragment(),
        WatchOptions.of(options.get()));
  }

  private void end(Status status) {
    if (!closed) {
      cleanUp();
      call.close(status, new Metadata());
    }
  }

  /**
   * Closes the call with "server stopped", so that the client resumes its watches on another
   * member.
   */
  private void abort() {
    try {
      end(RpcStatus.of(EtcdError.STOPPED));
    } catch (RuntimeException | Error alreadyClosed) {
      // After an Error the transport has already closed the call, and closing it again throws.
      LOG.trace("failed to close watch call", alreadyClosed);
    }
  }

  private void cleanUp() {
    closed = true;
    requestsPaused = false;
    stream.close();
    scope.close();
    requestBytes.release();
    if (bufferBytes == 0) {
      unsentBytes.release();
    }
    service.unregister(this);
  }
}
