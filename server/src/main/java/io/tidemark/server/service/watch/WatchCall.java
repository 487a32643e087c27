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
 * <p>Thread: the connection's event loop, but for {@link #somethingToSend}.
 */
final class WatchCall extends ServerCall.Listener<RawRequest>
    implements LeaderLossMonitor.TerminableStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchCall.class);
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});
  private static final long LOOK_AGAIN_MILLIS = 10;

  private final ServerCall<RawRequest, CompositeMessage> call;
  private final StreamAuthorizer authorizer;
  private final WatchService service;
  private final ScheduledExecutorService loop;
  private final WatchSendScheduler turns;
  private final WatchStream stream;
  private final WatchSendBudget.Account room;
  private final AtomicBoolean waitsForTurn = new AtomicBoolean();
  private boolean holdsRequests;

  /** A timer stands, whether or not requests are held by the time it fires: one is enough. */
  private boolean looksAgain;

  /** The transport ended the last turn, and more was queued. */
  private boolean cutShort;

  private boolean over;

  WatchCall(
      ServerCall<RawRequest, CompositeMessage> call,
      Metadata headers,
      WatchService service,
      ScheduledExecutorService loop,
      WatchSendScheduler turns) {
    this.call = call;
    this.authorizer = service.authorizer(headers, call.getAttributes());
    this.service = service;
    this.loop = loop;
    this.turns = turns;
    this.stream = service.open(call.getAttributes(), authorizer, this::somethingToSend);
    this.room =
        service
            .budget()
            .share(call.getAttributes(), this::somethingToSend, stream::hasQueuedEvents);
  }

  void start() {
    call.setOnReadyThreshold(WatchSendBudget.READY_BYTES);
    call.sendHeaders(new Metadata());
    call.request(1);
  }

  /** Any thread. */
  void startLater() {
    try {
      loop.execute(
          () -> {
            if (!over) {
              start();
            }
          });
    } catch (RejectedExecutionException stopped) {
      LOG.debug("watch call outlived its event loop");
    }
  }

  @Override
  public void onMessage(RawRequest message) {
    if (over) {
      return;
    }
    try {
      handle(service.methods().parse(message, WatchRequest.parser()));
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    takeNextRequest();
  }

  @Override
  public void onReady() {
    somethingToSend();
  }

  @Override
  public void onCancel() {
    forget();
    room.written();
  }

  @Override
  public void onComplete() {
    forget();
    room.written();
  }

  /** Any thread; doesn't block. */
  private void somethingToSend() {
    if (waitsForTurn.compareAndSet(false, true)) {
      turns.add(this);
    }
  }

  /**
   * Asks for no turn until it gets one, which the caller owes it; false if it has asked already, or
   * has more to send.
   */
  boolean rest() {
    return !cutShort && waitsForTurn.compareAndSet(false, true);
  }

  /** Sends what the transport takes; says how many bytes. A failure ends this call alone. */
  long turn() {
    waitsForTurn.set(false);
    try {
      return send();
    } catch (RuntimeException | Error failure) {
      LOG.warn("closing watch stream after an error", failure);
      giveUp();
      return 0;
    }
  }

  @Override
  public void terminate(Status status) {
    try {
      loop.execute(() -> end(status));
    } catch (RejectedExecutionException stopped) {
      LOG.debug("watch call outlived its event loop");
    }
  }

  private long send() {
    long sent = 0;
    long last = 0;
    while (!over && call.isReady()) {
      room.written();
      WatchMessage message = stream.poll(room);
      if (message == null) {
        break;
      }
      CompositeMessage reply = turns.replies().of(message);
      call.sendMessage(reply);
      last = reply.size();
      sent += last;
    }
    // The gateway makes more bytes of a message, later: a turn may find it so with nothing sent.
    boolean clogged = !over && !call.isReady();
    if (clogged) {
      room.clogged(last);
    }
    cutShort = clogged && stream.hasQueuedEvents();
    room.pause();
    if (holdsRequests) {
      takeNextRequest();
    }
    return sent;
  }

  /** The bound on requests and their answers: none is read while too many are unanswered. */
  private void takeNextRequest() {
    holdsRequests = !over && !stream.acceptsRequests();
    if (over) {
      return;
    }
    if (!holdsRequests) {
      call.request(1);
    } else if (!looksAgain) {
      lookAgainLater();
    }
  }

  /** Requests without an answer free their place silently. */
  private void lookAgainLater() {
    looksAgain = true;
    var unused =
        loop.schedule(
            () -> {
              looksAgain = false;
              if (holdsRequests) {
                takeNextRequest();
              }
            },
            LOOK_AGAIN_MILLIS,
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
    WatchSpec spec = spec(key, request);
    EtcdError refusal = authorizer.admit(spec.range());
    if (refusal == null) {
      stream.create(spec);
    } else {
      stream.reject(RpcStatus.inGoWords(refusal));
    }
  }

  private static WatchSpec spec(ByteString key, WatchCreateRequest request) {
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
    if (!over) {
      forget();
      call.close(status, new Metadata());
    }
  }

  /** The client goes on elsewhere from where it was. */
  private void giveUp() {
    try {
      end(RpcStatus.of(EtcdError.STOPPED));
    } catch (RuntimeException | Error closed) {
      // After an Error the transport has closed the call already, and says so.
      LOG.trace("watch call not closed", closed);
    }
  }

  private void forget() {
    over = true;
    holdsRequests = false;
    stream.close();
    room.pause();
    service.forget(this);
  }
}
