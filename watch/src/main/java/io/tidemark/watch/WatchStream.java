package io.tidemark.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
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
 * One client stream with any number of watchers.
 *
 * <p>Requests are carried out in order by the dispatcher; their answers and all events come out of
 * {@link #poll()}. No method blocks. Answers to create requests come in request order and before
 * any event of their watcher.
 *
 * <p>Bounds: events are bounded in bytes, and a watcher that doesn't get its events accepted falls
 * back to reading the past. Requests and their answers are bounded by the owner: it must stop
 * reading requests while {@link #acceptsRequests()} is false, and look again after each poll.
 *
 * <p>Thread: any, but calls of requests are ordered by the owner, and so are calls of {@link
 * #poll()}.
 */
public final class WatchStream implements AutoCloseable {
  private static final int MAX_PENDING_REQUESTS = 1024;

  private final String owner;
  private final WatchSendQueue sendQueue;
  private final WatchCounters counters;
  private final Consumer<WatchStream> dispatcher;

  /** Thread: dispatcher. */
  final StreamWatchers watchers;

  final WatchAuthorizer authorizer;

  volatile boolean unrequestedFragmentsAllowed;

  /** The next progress tick, if one is planned. Thread: dispatcher. */
  ProgressNotifier.@Nullable Tick progressTick;

  @GuardedBy("this")
  private final ArrayDeque<WatchStreamRequest> requestQueue = new ArrayDeque<>(2);

  /** The dispatcher was told to look at this stream and hasn't yet. */
  @GuardedBy("this")
  private boolean scheduled;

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
    this.dispatcher = dispatcher;
    this.sendQueue = new WatchSendQueue(limits, onOutbound, this::onDrained);
    counters.streams.incrementAndGet();
  }

  /**
   * Declares that the client reassembles fragments even for watchers that did not ask for them.
   * Such a watcher then receives a revision that does not fit into memory in fragments, instead of
   * being canceled. Call it before the first request.
   */
  public void allowUnrequestedFragments() {
    unrequestedFragmentsAllowed = true;
  }

  /** Asks for a watcher. Answered by created, or refused; never ends the stream. */
  public void create(WatchSpec spec) {
    enqueueRequest(new WatchStreamRequest.Create(spec));
  }

  /** Answers a create request that was refused before it came here, for example by permissions. */
  public void reject(String cancelReason) {
    enqueueRequest(new WatchStreamRequest.Reject(cancelReason));
  }

  /** Ends a watcher. An unknown id gets no answer. */
  public void cancel(long watchId) {
    enqueueRequest(new WatchStreamRequest.Cancel(watchId));
  }

  /**
   * Asks how far the stream is. Answered at once by one progress message if all watchers are
   * synced, else by those that are (at most every 100 ms) or not at all; never later.
   */
  public void requestProgressAll() {
    enqueueRequest(new WatchStreamRequest.Progress());
  }

  /** Whether the owner may pass on another request now. */
  public boolean acceptsRequests() {
    int waiting;
    synchronized (this) {
      waiting = requestQueue.size();
    }
    return waiting + sendQueue.controlMessageCount() < MAX_PENDING_REQUESTS;
  }

  /**
   * The next message to write, or null if there is none; after null the owner is called back. Gives
   * the message's bytes back to the queue, so poll only while the transport takes more.
   */
  public @Nullable WatchMessage poll() {
    return poll(size -> true);
  }

  /**
   * As above, for an owner that can't take every list of events now.
   *
   * @param hasCapacity asked with the bytes of the next list, and before that with as many as
   *     joined lists may have, if there are some to join; under a lock, so it must not block. A
   *     list that it refuses stays first in its queue, null is returned, and the owner has to come
   *     back by itself
   */
  public @Nullable WatchMessage poll(LongPredicate hasCapacity) {
    return sendQueue.poll(hasCapacity);
  }

  /** Whether events wait to be polled. */
  public boolean hasQueuedEvents() {
    return sendQueue.bytes() > 0;
  }

  /** Ends the stream with all its watchers. Queued messages are freed at once. */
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
    schedule();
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

  /** The dispatcher starts to look at this stream; later announcements reach it again. */
  synchronized void clearScheduled() {
    scheduled = false;
  }

  synchronized @Nullable WatchStreamRequest pollRequest() {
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

  /** Has the dispatcher come back for requests that it left for later. */
  void rescheduleIfRequestsPending() {
    synchronized (this) {
      if (requestQueue.isEmpty()) {
        return;
      }
    }
    schedule();
  }
}
