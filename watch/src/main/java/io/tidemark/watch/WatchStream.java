package io.tidemark.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStreamRequest;
import io.tidemark.watch.queue.WatchSendQueue;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One client stream with any number of watchers; the counterpart of etcd's {@code WatchStream}.
 *
 * <p>The dispatcher handles requests in order, and {@link #poll()} returns their responses and all
 * events. Created responses are in request order and precede the events of their watcher. No method
 * blocks.
 *
 * <p>Queued events are bounded in bytes. A watcher whose events do not fit becomes a victim and
 * later reads them again from history. The transport must bound the requests: it must stop reading
 * them while {@link #acceptsRequests()} is false, and check again after each poll.
 *
 * <p>Any thread may call these methods, but the transport must serialize its request calls, and
 * likewise its calls of {@link #poll()}.
 */
public final class WatchStream implements AutoCloseable {
  private static final int MAX_PENDING_REQUESTS = 1024;

  /** The heap of a queued request without its keys, or of its response. */
  private static final int REQUEST_BYTES = 256;

  private final String owner;
  private final WatchSendQueue sendQueue;
  private final WatchCounters counters;
  private final Runnable onOutbound;
  private final Consumer<WatchStream> dispatcher;

  /** Confined to the dispatcher thread. */
  final StreamWatchers watchers;

  final WatchAuthorizer authorizer;

  volatile boolean unrequestedFragmentsAllowed;
  volatile WatcherMemory memory = WatcherMemory.UNLIMITED;
  private volatile boolean halfClosed;
  private volatile boolean finished;

  /** The client, and the highest priority of the watchers that the stream has requested. */
  private volatile Flow flow;

  /** Whether a watcher has been requested. Accessed by the transport's request calls. */
  private boolean hasWatchers;

  /** The next scheduled progress notification, or null. Confined to the dispatcher thread. */
  ProgressNotifier.@Nullable Tick progressTick;

  @GuardedBy("this")
  private final ArrayDeque<WatchStreamRequest> requestQueue = new ArrayDeque<>(2);

  /** Whether the stream is already queued for the dispatcher, so that it is not queued twice. */
  @GuardedBy("this")
  private boolean scheduled;

  /** The keys of the queued create requests. */
  @GuardedBy("this")
  private long queuedKeyBytes;

  @GuardedBy("this")
  private boolean drained;

  @GuardedBy("this")
  private boolean closed;

  WatchStream(
      String owner,
      WatchAuthorizer authorizer,
      WatchSendQueue.Limits limits,
      WatchCounters counters,
      long hashSeed,
      Runnable onOutbound,
      Consumer<WatchStream> dispatcher) {
    this.owner = owner;
    this.authorizer = authorizer;
    this.watchers = new StreamWatchers(hashSeed);
    this.counters = counters;
    this.onOutbound = onOutbound;
    this.flow = new Flow(limits.defaultClient(), Priority.NORMAL);
    this.dispatcher = dispatcher;
    this.sendQueue = new WatchSendQueue(limits, onOutbound, this::onDrained);
    counters.streams.incrementAndGet();
    flow.client().add(Usage.WATCH_STREAMS, 1);
  }

  /**
   * Sets the client that is charged for this stream, and the priority of its requests. Must be
   * called before the first request. The streams without this call count as one client.
   */
  public synchronized void setFlow(Flow replacement) {
    if (!closed) {
      flow.client().add(Usage.WATCH_STREAMS, -1);
      flow = replacement;
      replacement.client().add(Usage.WATCH_STREAMS, 1);
      sendQueue.setClient(replacement.client());
    }
  }

  /** Sets the limit for the watchers. Must be called before the first request. */
  public void setMemory(WatcherMemory memory) {
    this.memory = memory;
  }

  /** Returns the stream's client, with the highest priority of its watchers. */
  public Flow flow() {
    return flow;
  }

  /**
   * Declares that the client reassembles fragments even for watchers that did not request them.
   * Such a watcher then receives a revision that does not fit into memory in fragments, instead of
   * being canceled. Must be called before the first request.
   */
  public void allowUnrequestedFragments() {
    unrequestedFragmentsAllowed = true;
  }

  /**
   * Requests a new watcher. The response is {@link WatchMessage.Created} or {@link
   * WatchMessage.Rejected}; a rejection does not close the stream.
   */
  public void create(WatchSpec spec) {
    Flow current = flow;
    Priority priority = spec.options().priority();
    if (!hasWatchers || priority.atMost(current.priority()) != priority) {
      flow = new Flow(current.client(), priority);
    }
    hasWatchers = true;
    enqueueRequest(new WatchStreamRequest.Create(spec));
  }

  /**
   * Queues, in request order, the response to a create request that the caller has already
   * rejected, for example for lack of permission.
   */
  public void reject(String cancelReason) {
    enqueueRequest(new WatchStreamRequest.Reject(cancelReason));
  }

  /** Cancels a watcher. An unknown ID gets no response. */
  public void cancel(long watchId) {
    enqueueRequest(new WatchStreamRequest.Cancel(watchId));
  }

  /**
   * Requests a progress notification; the counterpart of etcd's {@code RequestProgressAll}. If all
   * watchers are synced, one stream-wide notification is queued. Otherwise only the synced watchers
   * get one each, at most every 100 ms. The request is never deferred.
   */
  public void requestProgressAll() {
    enqueueRequest(new WatchStreamRequest.Progress());
  }

  /** Declares that the client will send no more requests. Its watchers continue. */
  public void halfClose() {
    halfClosed = true;
    schedule();
  }

  /**
   * Returns whether no more messages will be queued, because the stream is half-closed and all its
   * watchers have ended. The {@code onOutbound} callback signals that.
   */
  public boolean isFinished() {
    return finished;
  }

  /** Called by the dispatcher, which may have yet to queue the watcher's last message. */
  void onWatcherEnded() {
    if (halfClosed && watchers.activeCount() == 0 && !isClosed()) {
      schedule();
    }
  }

  /** Called by the dispatcher between requests. */
  void checkFinished() {
    synchronized (this) {
      if (!halfClosed || !requestQueue.isEmpty() || watchers.activeCount() > 0) {
        return;
      }
    }
    finished = true;
    onOutbound.run();
  }

  /** Returns whether the transport may submit another request now. */
  public boolean acceptsRequests() {
    int responses = sendQueue.controlMessageCount();
    synchronized (this) {
      return requestQueue.size() + responses < MAX_PENDING_REQUESTS
          && queuedKeyBytes < MAX_PENDING_REQUESTS * REQUEST_BYTES;
    }
  }

  /** Returns the heap of the queued requests, and of their responses that have not been polled. */
  public long pendingRequestBytes() {
    long responses = sendQueue.controlMessageCount();
    synchronized (this) {
      return queuedKeyBytes + (requestQueue.size() + responses) * REQUEST_BYTES;
    }
  }

  private static int keyBytes(@Nullable WatchStreamRequest request) {
    return request instanceof WatchStreamRequest.Create create
        ? create.spec().range().key().size() + create.spec().range().rangeEnd().size()
        : 0;
  }

  /**
   * Returns the next message to send, or null if there is none. After a null, the {@code
   * onOutbound} callback signals new messages. Polling releases the message's bytes from the queue
   * limits, so poll only while the transport is writable.
   */
  public @Nullable WatchMessage poll() {
    return poll(size -> true);
  }

  /**
   * Polls like {@link #poll()}, for a transport that may lack the capacity for the next event
   * batch.
   *
   * @param hasCapacity tests the size in bytes of the next batch; if batches can be coalesced, it
   *     is first called with the maximum coalesced size. It runs under a lock and must not block.
   *     If it rejects the batch, the batch stays queued, this method returns null, and the caller
   *     must poll again without waiting for a callback
   */
  public @Nullable WatchMessage poll(LongPredicate hasCapacity) {
    return sendQueue.poll(hasCapacity);
  }

  /** Returns whether events are waiting to be polled. */
  public boolean hasQueuedEvents() {
    return sendQueue.bytes() > 0;
  }

  /** Returns whether the queued events take memory for which other streams are waiting. */
  public boolean delaysOtherStreams() {
    return sendQueue.delaysWaiter();
  }

  /** Closes the stream, cancels all its watchers and immediately frees the queued messages. */
  @Override
  public void close() {
    sendQueue.close();
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      requestQueue.clear();
    }
    counters.streams.decrementAndGet();
    client().add(Usage.WATCH_STREAMS, -1);
    schedule();
  }

  ClientAccount client() {
    return flow.client();
  }

  String owner() {
    return owner;
  }

  WatchSendQueue sendQueue() {
    return sendQueue;
  }

  private void enqueueRequest(WatchStreamRequest request) {
    synchronized (this) {
      if (closed) {
        return;
      }
      requestQueue.add(request);
      queuedKeyBytes += keyBytes(request);
    }
    schedule();
  }

  private void onDrained() {
    synchronized (this) {
      drained = true;
    }
    schedule();
  }

  private void schedule() {
    synchronized (this) {
      if (scheduled) {
        return;
      }
      scheduled = true;
    }
    dispatcher.accept(this);
  }

  /**
   * Called when the dispatcher starts processing this stream, so that later activity schedules it
   * again.
   */
  synchronized void clearScheduled() {
    scheduled = false;
  }

  synchronized @Nullable WatchStreamRequest pollRequest() {
    queuedKeyBytes -= keyBytes(requestQueue.peek());
    return requestQueue.poll();
  }

  synchronized boolean getAndClearDrained() {
    boolean wasDrained = drained;
    drained = false;
    return wasDrained;
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Schedules the stream again if the dispatcher left requests unprocessed. */
  void rescheduleIfRequestsPending() {
    synchronized (this) {
      if (requestQueue.isEmpty() && !halfClosed) {
        return;
      }
    }
    schedule();
  }
}
