package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.StreamAuthorizer;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of Watch. Messages are taken from the stream only while the transport has room, so what
 * waits here is what the transport buffers, and {@link WatchSendBudget} bounds that over all calls.
 * A client that closes its side goes on getting events; one that cancels is forgotten at once.
 *
 * <p>Thread: the connection's event loop, but for {@link #scheduleSend}.
 */
final class WatchCall extends ServerCall.Listener<RawRequest>
    implements LeaderLossMonitor.TerminableStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchCall.class);
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});
  private static final long RECHECK_INTERVAL_MILLIS = 10;

  /**
   * Sent by etcd's Go client, which reassembles fragments whether or not it asked for them. Another
   * client might take a fragment for a whole revision, and lose events when it resumes after it.
   */
  private static final Metadata.Key<String> CLIENT_API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private final ServerCall<RawRequest, CompositeMessage> call;
  private final StreamAuthorizer authorizer;
  private final WatchService service;
  private final ScheduledExecutorService eventLoop;
  private final WatchSendScheduler scheduler;
  private final WatchStream stream;
  private final WatchSendBudget.Account budgetAccount;
  private final AtomicBoolean sendScheduled = new AtomicBoolean();
  private boolean requestsPaused;

  /** A timer stands, whether or not requests are held by the time it fires: one is enough. */
  private boolean recheckScheduled;

  /** The transport ended the last turn, and more was queued. */
  private boolean hasBacklog;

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
    this.budgetAccount =
        service
            .budget()
            .newAccount(call.getAttributes(), this::scheduleSend, stream::hasQueuedEvents);
  }

  void start() {
    call.setOnReadyThreshold(WatchSendBudget.READY_THRESHOLD_BYTES);
    call.sendHeaders(new Metadata());
    call.request(1);
  }

  /** Any thread. */
  void startOnEventLoop() {
    try {
      eventLoop.execute(
          () -> {
            if (!closed) {
              start();
            }
          });
    } catch (RejectedExecutionException stopped) {
      LOG.debug("watch call outlived its event loop");
    }
  }

  @Override
  public void onMessage(RawRequest message) {
    if (closed) {
      return;
    }
    try {
      handle(service.methodRegistry().parse(message, WatchRequest.parser()));
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    requestNextMessage();
  }

  @Override
  public void onReady() {
    scheduleSend();
  }

  @Override
  public void onCancel() {
    cleanUp();
    budgetAccount.onWritten();
  }

  @Override
  public void onComplete() {
    cleanUp();
    budgetAccount.onWritten();
  }

  /** Any thread; doesn't block. */
  private void scheduleSend() {
    if (sendScheduled.compareAndSet(false, true)) {
      scheduler.enqueue(this);
    }
  }

  /**
   * Asks for no turn until it gets one, which the caller owes it; false if it has asked already, or
   * has more to send.
   */
  boolean tryDefer() {
    return !hasBacklog && sendScheduled.compareAndSet(false, true);
  }

  /** Sends what the transport takes; says how many bytes. A failure ends this call alone. */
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
    try {
      eventLoop.execute(() -> end(status));
    } catch (RejectedExecutionException stopped) {
      LOG.debug("watch call outlived its event loop");
    }
  }

  private long send() {
    long sent = 0;
    long lastSize = 0;
    while (!closed && call.isReady()) {
      budgetAccount.onWritten();
      WatchMessage message = stream.poll(budgetAccount);
      if (message == null) {
        break;
      }
      CompositeMessage response = scheduler.responseCache().encode(message);
      call.sendMessage(response);
      lastSize = response.size();
      sent += lastSize;
    }
    // The gateway makes more bytes of a message, later: a turn may find it so with nothing sent.
    boolean notReady = !closed && !call.isReady();
    if (notReady) {
      budgetAccount.onNotReady(lastSize);
    }
    hasBacklog = notReady && stream.hasQueuedEvents();
    budgetAccount.pause();
    if (requestsPaused) {
      requestNextMessage();
    }
    return sent;
  }

  /** The bound on requests and their answers: none is read while too many are unanswered. */
  private void requestNextMessage() {
    requestsPaused = !closed && !stream.acceptsRequests();
    if (closed) {
      return;
    }
    if (!requestsPaused) {
      call.request(1);
    } else if (!recheckScheduled) {
      scheduleRecheck();
    }
  }

  /** Requests without an answer free their place silently. */
  private void scheduleRecheck() {
    recheckScheduled = true;
    var unused =
        eventLoop.schedule(
            () -> {
              recheckScheduled = false;
              if (requestsPaused) {
                requestNextMessage();
              }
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

  /** The end is asked about as the client sent it: no end needs a right without end. */
  private void create(WatchCreateRequest request) {
    ByteString key = request.getKey().isEmpty() ? FIRST_KEY : request.getKey();
    WatchSpec spec = toSpec(key, request);
    EtcdError rejection = authorizer.authorizeCreate(spec.range());
    if (rejection == null) {
      stream.create(spec);
    } else {
      stream.reject(RpcStatus.toGoErrorString(rejection));
    }
  }

  private static WatchSpec toSpec(ByteString key, WatchCreateRequest request) {
    return new WatchSpec(
        new KeyRange(key, request.getRangeEnd()),
        request.getStartRevision(),
        request.getWatchId(),
        request.getProgressNotify(),
        request.getFiltersList().contains(WatchCreateRequest.FilterType.NOPUT),
        request.getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE),
        request.getPrevKv(),
        request.getFragment());
  }

  private void end(Status status) {
    if (!closed) {
      cleanUp();
      call.close(status, new Metadata());
    }
  }

  /** The client goes on elsewhere from where it was. */
  private void abort() {
    try {
      end(RpcStatus.of(EtcdError.STOPPED));
    } catch (RuntimeException | Error alreadyClosed) {
      // After an Error the transport has closed the call already, and says so.
      LOG.trace("watch call not closed", alreadyClosed);
    }
  }

  private void cleanUp() {
    closed = true;
    requestsPaused = false;
    stream.close();
    budgetAccount.pause();
    service.unregister(this);
  }
}
