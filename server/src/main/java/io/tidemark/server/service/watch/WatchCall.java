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
import io.tidemark.common.flow.Limit;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.server.transport.limits.Budget;
import io.tidemark.server.transport.limits.RequestLimiter;
import io.tidemark.server.transport.limits.ResponseLimiter;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.WatcherMemory;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One gRPC Watch stream, comparable to etcd's {@code serverWatchStream}. It polls the store's watch
 * stream only while the transport is ready (backpressure), so it buffers nothing beyond the
 * transport's buffers, which {@link ResponseLimiter} bounds across all calls. A client that
 * half-closes keeps receiving events until its last watcher ends; a cancelled call is released
 * immediately.
 *
 * <p>Confined to the connection's event loop, except for {@link #scheduleSend} and {@link
 * #terminate}.
 *
 * <p>See also etcd's {@code sendLoop} and {@code recvLoop}.
 */
final class WatchCall extends ServerCall.Listener<RawRequest>
    implements LeaderLossMonitor.TerminableStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchCall.class);
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});
  private static final long RECHECK_INTERVAL_MILLIS = 10;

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
  private final ResponseLimiter limiter;
  private final RequestLimiter requestLimiter;
  private final Budget.Permit watcherBytes;
  private final boolean chargesSmallResponses;
  private final boolean javaClient;
  private final CallScope scope = new CallScope();
  private final LongPredicate hasCapacity = this::acquire;
  private final Runnable onCapacity = this::scheduleSend;
  private final AtomicBoolean sendScheduled = new AtomicBoolean();

  /** Returns the options for a watcher's range. Replaced when the call starts. */
  private Function<KeyRange, ClientOptions> options = range -> ClientOptions.NONE;

  private boolean requestsPaused;
  private boolean requestsCharged;

  /**
   * Whether a timer is pending that checks if reading client requests can resume. One timer is
   * enough, even if reading is resumed and paused again before it fires.
   */
  private boolean recheckScheduled;

  /**
   * Whether the last send stopped because the transport was not ready, with events still queued.
   */
  private boolean hasBacklog;

  /** Whether the last poll left a response queued, which now waits for network buffers. */
  private boolean awaitsCapacity;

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
    this.requestLimiter = CallAttributes.newRequestLimiter(call.getAttributes());
    this.watcherBytes = requestLimiter.newWatcherPermit(stream.flow());
    stream.setMemory(watcherBytes::tryResize);
    this.chargesSmallResponses = !CallAttributes.hasFewCalls(call.getAttributes());
    this.javaClient = String.valueOf(headers.get(USER_AGENT)).contains("grpc-java");
    this.limiter =
        CallAttributes.newResponseLimiter(call.getAttributes(), stream.flow(), headers, true);
  }

  /** Starts reading requests. The member must be able to verify the call's credentials by now. */
  void start(Metadata headers) {
    try {
      CallClassifier.Classification classification =
          service.methodRegistry().classify(headers, call.getAttributes());
      options = classification.options();
      stream.setFlow(classification.flow(ByteString.EMPTY));
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    limiter.setFlow(flow());

    watcherBytes.setFlow(flow());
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
              .parse(message, WatchRequest.getDefaultInstance(), requestLimiter, flow()));
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    requestsPaused = true;
    checkRequests();
  }

  @Override
  public void onReady() {
    scheduleSend();
  }

  @Override
  public void onHalfClose() {
    stream.halfClose();
  }

  @Override
  public void onCancel() {
    cleanUp();
    limiter.release();
  }

  @Override
  public void onComplete() {
    onCancel();
  }

  Flow flow() {
    return stream.flow();
  }

  /**
   * Queues this call in the scheduler unless it is already queued. May be called from any thread;
   * does not block.
   */
  private void scheduleSend() {
    if (sendScheduled.compareAndSet(false, true)) {
      scheduler.enqueue(this);
    }
  }

  /**
   * Holds back this call's next send, so that more events accumulate for one response. If this
   * returns true, the caller must enqueue the call later.
   *
   * @return false if the call already has a send scheduled, or has events waiting for the transport
   *     to become ready
   */
  boolean tryDefer() {
    return !hasBacklog && sendScheduled.compareAndSet(false, true);
  }

  /**
   * Sends as many responses as the transport accepts. A failure closes only this call.
   *
   * @return the number of bytes sent
   */
  long runSend() {
    sendScheduled.set(false);
    try {
      return send();
    } catch (RuntimeException | Error failure) {
      LOG.warn("closing watch stream after an error", failure);
      abort();
      return 0;
    }
  }

  @Override
  public void terminate(Status status) {
    CallAttributes.execute(eventLoop, () -> end(status));
  }

  private long send() {
    long sent = 0;
    long lastSize = 0;
    int messages = 0;
    while (!closed && call.isReady()) {
      if (lastSize > 0 || limiter.hasUnsent()) {
        limiter.release();
      }
      WatchMessage message = poll();
      if (message == null) {
        break;
      }
      CompositeMessage response = scheduler.responseCache().encode(message);
      call.setOnReadyThreshold(response.readyThreshold());
      call.sendMessage(response);
      lastSize = response.size();
      sent += lastSize;
      messages++;
      service.recordSent(message);
    }
    flow().client().add(Usage.SENT_BYTES, sent);
    if (chargesSmallResponses && messages > 0) {
      call.setOnReadyThreshold(1); // so that the call learns when all of them have been sent
      limiter.release();
      limiter.onUnsent(
          sent + (long) messages * CompositeMessage.UNSENT_HEAP_BYTES, stream::delaysOtherStreams);
    }
    // Check readiness even if nothing was sent above: the JSON gateway converts messages
    // asynchronously, so an earlier message may have filled the transport since.
    boolean notReady = !closed && !call.isReady();
    if (notReady) {
      limiter.onUnsent(lastSize, stream::delaysOtherStreams);
    } else if (!closed && !awaitsCapacity) {
      limiter.release();
    }
    hasBacklog = notReady && stream.hasQueuedEvents();
    if (requestsPaused || requestsCharged) {
      checkRequests();
    }
    return sent;
  }

  /** Returns the next response, or null if there is none for now. May end the call. */
  private @Nullable WatchMessage poll() {
    awaitsCapacity = false;
    boolean finished = stream.isFinished();
    if (chargesSmallResponses && stream.pendingRequestBytes() > 0 && !acquire(0)) {
      return null;
    }
    WatchMessage message = stream.poll(hasCapacity);
    if (message instanceof WatchMessage.Rejected rejected) {
      denied |=
          rejected.reason().contains(EtcdError.PERMISSION_DENIED.message())
              || rejected.reason().contains(EtcdError.INVALID_AUTH_TOKEN.message());
      if (rejected.reason().equals(WatcherMemory.EXHAUSTED)) {
        onMemoryExhausted();
      }
    } else if (message == null && finished && !awaitsCapacity) {
      finish();
    }
    return closed ? null : message;
  }

  /**
   * Ends the stream, because clients retry a stream, perhaps on another member, but never a
   * rejected watcher. A stream that holds much of the pool itself would only fail again, so it
   * continues.
   */
  private void onMemoryExhausted() {
    flow().client().recordRejection(Limit.CLIENT_MEMORY);
    if (watcherBytes.bytes() < watcherBytes.budgetCapacity() / 16) {
      end(RpcStatus.of(EtcdError.TOO_MANY_REQUESTS));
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

  private boolean acquire(long bytes) {
    awaitsCapacity =
        (chargesSmallResponses || bytes > WatchLimits.SMALL_BATCH_BYTES)
            && !limiter.acquire(Math.max(bytes, CompositeMessage.UNSENT_HEAP_BYTES), onCapacity);
    return !awaitsCapacity;
  }

  /** Charges the requests that await a response, and reads another if there is room for it. */
  private void checkRequests() {
    if (closed) {
      return;
    }
    long bytes = stream.pendingRequestBytes();
    requestsCharged = bytes > RequestLimiter.UNTRACKED_BYTES;
    if (requestsCharged && !recheckScheduled) {
      scheduleRecheck();
    }
    if (requestLimiter.tryHold(flow(), bytes)
        && requestsPaused
        && (!requestsCharged || stream.acceptsRequests())) {
      requestsPaused = false;
      call.request(1);
    }
  }

  /**
   * Checks again shortly whether the stream accepts client requests. This must poll, because the
   * stream gives no notification when it finishes a request that has no response.
   */
  private void scheduleRecheck() {
    recheckScheduled = true;
    var unused =
        eventLoop.schedule(
            () -> {
              recheckScheduled = false;
              checkRequests();
            },
            RECHECK_INTERVAL_MILLIS,
            TimeUnit.MILLISECONDS);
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
    long keyBytes = (long) key.size() + request.getRangeEnd().size();
    if (rejection == null
        && keyBytes > RequestLimiter.UNTRACKED_BYTES
        && !requestLimiter.tryHold(flow(), stream.pendingRequestBytes() + keyBytes)) {
      rejection = EtcdError.TOO_MANY_REQUESTS;
    }
    service.methodRegistry().audit(call, authorizer.credentials(), request, rejection);
    if (rejection == null) {
      stream.create(spec);
      limiter.setFlow(flow());
    } else {
      stream.reject(
          rejection == EtcdError.TOO_MANY_REQUESTS
              ? WatcherMemory.EXHAUSTED
              : RpcStatus.toGoErrorString(rejection));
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
        WatchOptions.of(options.apply(range)));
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
    requestLimiter.release();
    if (!limiter.hasUnsent()) {
      limiter.release();
    }
    service.unregister(this);
  }
}
