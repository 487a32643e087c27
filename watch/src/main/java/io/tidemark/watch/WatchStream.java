package io.tidemark.watch;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.queue.WatchSendQueue;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One client stream with any number of watchers; the counterpart of etcd's {@code WatchStream}.
 *
 * <p>Each request is handled at once, and {@link #poll()} returns their responses and all events.
 * Created responses are in request order and precede the events of their watcher. No method blocks.
 *
 * <p>Queued events are bounded in bytes. A watcher whose events do not fit becomes a victim and
 * later reads them again from history. The transport must bound the requests: it must stop reading
 * them while {@link #acceptsRequests()} is false, and check again after each poll.
 *
 * <p>Confined to the event loop for which it was opened.
 */
public final class WatchStream implements AutoCloseable {
  /** The heap of the response to a request. */
  private static final int REQUEST_BYTES = 256;

  private final String owner;
  private final WatchSendQueue sendQueue;
  private final WatchCounters counters;
  private final WatchDispatcher dispatcher;

  final StreamWatchers watchers;

  final WatchAuthorizer authorizer;

  boolean unrequestedFragmentsAllowed;
  WatcherMemory memory = WatcherMemory.UNLIMITED;
  private boolean halfClosed;
  private boolean closed;
  private boolean awaitsBuffer;

  /** The client, and the highest priority of the watchers that the stream has requested. */
  private Flow flow;

  /** Whether a watcher has been requested. */
  private boolean hasWatchers;

  /** The next scheduled progress notification, or null. */
  ProgressNotifier.@Nullable Tick progressTick;

  /** The progress requests whose revision has yet to be notified. */
  int pendingProgressRequests;

  WatchStream(
      String owner,
      WatchAuthorizer authorizer,
      WatchSendQueue.Limits limits,
      WatchCounters counters,
      long hashSeed,
      Runnable onOutbound,
      WatchDispatcher dispatcher) {
    this.owner = owner;
    this.authorizer = authorizer;
    this.watchers = new StreamWatchers(hashSeed);
    this.counters = counters;
    this.flow = new Flow(limits.defaultClient(), Priority.NORMAL);
    this.dispatcher = dispatcher;
    this.sendQueue = new WatchSendQueue(limits, onOutbound, () -> dispatcher.onDrained(this));
    dispatcher.onStreamOpened();
    counters.streams.incrementAndGet();
    flow.client().add(Usage.WATCH_STREAMS, 1);
  }

  /**
   * Sets the client that is charged for this stream, and the priority of its requests. Must be
   * called before the first request. The streams without this call count as one client.
   */
  public void setFlow(Flow replacement) {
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
   * Such a watcher then receives a revision that does not fit into memory in fragments, however
   * large it is. Must be called before the first request.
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
    if (!closed) {
      dispatcher.create(this, spec);
    }
  }

  /**
   * Queues, in request order, the response to a create request that the caller has already
   * rejected, for example for lack of permission.
   */
  public void reject(String cancelReason) {
    dispatcher.reject(this, cancelReason);
  }

  /** Cancels a watcher. An unknown ID gets no response. */
  public void cancel(long watchId) {
    if (!closed) {
      dispatcher.cancel(this, watchId);
    }
  }

  /**
   * Requests a progress notification; the counterpart of etcd's {@code RequestProgressAll}. Each
   * request gets one stream-wide notification, after the events up to the store's current revision.
   * As in etcd, there is none if a watcher has yet to catch up from its start revision, or if that
   * is in the future. The synced watchers then get one each, at most every 100 ms.
   */
  public void requestProgressAll() {
    if (!closed) {
      dispatcher.progressAll(this);
    }
  }

  /** Declares that the client will send no more requests. Its watchers continue. */
  public void halfClose() {
    halfClosed = true;
    sendQueue.wakeConsumer();
  }

  /**
   * Returns whether no more messages will be queued, because the stream is half-closed and all its
   * watchers have ended. The {@code onOutbound} callback signals that.
   */
  public boolean isFinished() {
    return halfClosed && watchers.activeCount() == 0;
  }

  /**
   * Returns whether the transport may submit another request now. None may overtake a progress
   * request, or a cancellation would discard the events that precede its response.
   */
  public boolean acceptsRequests() {
    return pendingProgressRequests == 0
        && sendQueue.controlMessageCount() < WatchSendQueue.MAX_UNSENT_REPLIES;
  }

  /** Returns the heap of the requests whose responses have not been polled. */
  public long pendingRequestBytes() {
    return (long) sendQueue.controlMessageCount() * REQUEST_BYTES;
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
   *     is first called with the maximum coalesced size. If it rejects the batch, the batch stays
   *     queued, this method returns null, and the caller must poll again without waiting for a
   *     callback
   */
  public @Nullable WatchMessage poll(LongPredicate hasCapacity) {
    return sendQueue.poll(hasCapacity);
  }

  /**
   * Sets whether the transport waits for memory and not for the client, which then does not count
   * as having stopped reading.
   */
  public void setAwaitsBuffer(boolean awaitsBuffer) {
    this.awaitsBuffer = awaitsBuffer;
  }

  /**
   * Declares that the transport takes no message until the client has read the previous ones. It
   * must then poll without waiting for a callback.
   */
  public void onUnwritable() {
    sendQueue.onUnwritable();
  }

  /**
   * Sets whether the client reads slowly. All such streams together get the share of one client
   * with low priority, so that they cannot take the memory that the others need.
   */
  public void setSlowReader(boolean slow) {
    sendQueue.setSlowReader(slow);
  }

  public boolean isSlowReader() {
    return sendQueue.sharingClient() != client();
  }

  /** Returns the flow to which the transport must charge its buffers. */
  public Flow memoryFlow() {
    return isSlowReader() ? new Flow(sendQueue.sharingClient(), Priority.LOW) : flow;
  }

  boolean isStalled(long nowNanos) {
    return !awaitsBuffer && sendQueue.isStalled(nowNanos);
  }

  /** Returns whether the queued events take memory for which other streams are waiting. */
  public boolean delaysOtherStreams() {
    return sendQueue.delaysWaiter();
  }

  /** Closes the stream, cancels all its watchers and immediately frees the queued messages. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    sendQueue.close();
    counters.streams.decrementAndGet();
    client().add(Usage.WATCH_STREAMS, -1);
    dispatcher.onStreamClosed(this);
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
}
