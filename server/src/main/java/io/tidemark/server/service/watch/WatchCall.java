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
import io.tidemark.server.flow.ResponseWriter;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One gRPC Watch stream, comparable to etcd's {@code serverWatchStream}. It takes as many responses
 * as its {@link ResponseWriter} has room for, and the next ones when the socket has taken those. A
 * client that half-closes keeps receiving events until its last watcher ends; a cancelled call is
 * released immediately.
 *
 * <p>Confined to the connection's event loop, except for {@link #terminate}.
 *
 * <p>See also etcd's {@code sendLoop} and {@code recvLoop}.
 */
final class WatchCall extends ServerCall.Listener<RawRequest>
    implements StreamTerminator.TerminableStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchCall.class);
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

  /** The requests after which a stream waits for its next turn in the scheduler. */
  static final int REQUESTS_PER_TURN = 64;

  /** The bytes that the scheduler charges for handling a request. */
  private static final long REQUEST_COST = 1024;

  /** Clients resume their watchers after this status, and then learn why. */
  private static final Status ABORTED =
      Status.UNAVAILABLE.withDescription(
          "etcdserver: the rest of a watch response was compacted or is no longer permitted before"
              + " the client read it; watch again");

  /** Clients log in after this status, if they have a password, and resume their watchers. */
  private static final Status LOGIN_REQUIRED =
      Status.UNAVAILABLE.withDescription(
          "etcdserver: authentication has been enabled; log in and watch again");

  private final ServerCall<RawRequest, ByteString> call;
  private final StreamAuthorizer authorizer;
  private final WatchService service;
  private final ScheduledExecutorService eventLoop;
  private final WatchSendScheduler scheduler;
  private final WatchStream stream;
  private final ConnectionMemory memory;
  private final Charge heldBytes;
  private final ResponseWriter writer;
  private final CallScope scope = new CallScope();
  private final Runnable onRoom = this::onRoom;

  /** Returns the options for a new watcher. Replaced when the call starts. */
  private Supplier<ClientOptions> options = () -> ClientOptions.NONE;

  private boolean requestsPaused;
  private int requestsInTurn;
  private boolean sendScheduled;

  /** Whether the stream may have responses for which it will not signal. */
  private boolean mustPoll;

  /** Whether the socket has yet to take the last write, or the call waits for room. */
  private boolean writing;

  /** Whether a watcher was rejected for its credentials, on which jetcd opens another stream. */
  private boolean denied;

  private boolean closed;

  WatchCall(
      ServerCall<RawRequest, ByteString> call,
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
    this.memory = CallAttributes.memory(call.getAttributes());
    this.heldBytes = memory.newCharge();
    this.writer = CallAttributes.newResponseWriter(call.getAttributes(), headers);
    stream.setSizer(writer.sizer());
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
    if (!writing) {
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
    if (writing) {
      writer.flush();
    }
  }

  @Override
  public void terminate(Status status) {
    CallAttributes.execute(eventLoop, () -> end(status));
  }

  /** Writes the next buffer if the previous one is sent. A failure closes only this call. */
  private long send() {
    try {
      long written = !writing && !closed ? writeBuffer() : 0;
      checkRequests();
      return written;
    } catch (RuntimeException | Error failure) {
      LOG.warn("closing watch stream after an error", failure);
      abort();
      return 0;
    }
  }

  private long writeBuffer() {
    long nowNanos = System.nanoTime();
    int room = writer.room(onRoom);
    if (room == 0) {
      writing = true;
      return 0;
    }
    int smallBytes = Math.min(room, memory.smallBytes());
    int bytes = 0;
    int responses = 0;
    mustPoll = false;
    WatchMessage message;
    // The client is to resume the denied watchers, so it must get neither their cancellation nor a
    // progress notification that passes their events.
    while ((message = stream.poll(Math.max(room - bytes, smallBytes))) != null
        && !authorizer.needsLogin()) {
      if (message instanceof WatchMessage.Aborted) {
        if (bytes == 0) {
          end(ABORTED);
          return 0;
        }
        break;
      }
      bytes += write(message, nowNanos);
      responses += message instanceof WatchMessage.Part ? 0 : 1;
      if (bytes >= room) {
        break;
      }
    }
    mustPoll |= message != null;
    if (bytes == 0) {
      if (authorizer.needsLogin()) {
        end(LOGIN_REQUIRED);
      } else if (stream.isFinished()) {
        finish();
      }
      return 0;
    }
    mustPoll |= stream.isFinished();
    flow().client().add(Usage.SENT_BYTES, bytes);
    service.recordSent(responses, bytes);
    writing = true;
    writer.send(this::onWritten);
    return bytes;
  }

  /** Adds a message or a part of one to the buffer, and returns its size. */
  private int write(WatchMessage message, long nowNanos) {
    List<ByteString> encoded = scheduler.encoder().encode(message);
    if (message instanceof WatchMessage.Start start) {
      service.recordDelay(start.publishedNanos(), nowNanos);
      writer.startMessage(writer.sizer().applyAsLong(encoded) + start.size());
      writer.addPart(encoded, false);
    } else if (message instanceof WatchMessage.Part part) {
      writer.addPart(encoded, part.last());
    } else {
      if (message instanceof WatchMessage.Events events) {
        service.recordDelay(events.publishedNanos(), nowNanos);
      } else if (message instanceof WatchMessage.Rejected rejected) {
        denied |=
            rejected.reason().contains(EtcdError.PERMISSION_DENIED.message())
                || rejected.reason().contains(EtcdError.INVALID_AUTH_TOKEN.message());
      }
      writer.addMessage(encoded);
    }
    int bytes = 0;
    for (int i = 0; i < encoded.size(); i++) {
      bytes += encoded.get(i).size();
    }
    return bytes;
  }

  /** The connection serves its waiting calls in turn, and then flushes. */
  private void onRoom() {
    writing = false;
    send();
  }

  private void onWritten() {
    writing = false;
    if (mustPoll) {
      enqueue();
    }
  }

  /** Charges what the stream holds, and reads another request if there is room for it. */
  private void checkRequests() {
    if (requestsInTurn >= REQUESTS_PER_TURN) {
      enqueue();
    }
    long bytes = closed ? 0 : stream.heldBytes();
    if (bytes != heldBytes.bytes()) {
      heldBytes.set(bytes);
    }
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
    if (!denied) {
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
    heldBytes.release();
    service.unregister(this);
  }
}
