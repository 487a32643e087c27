package io.tidemark.watch;

import com.google.protobuf.ByteString;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One client stream with any number of watchers; the counterpart of etcd's {@code WatchStream}.
 *
 * <p>Each request is handled at once, and {@link #poll} returns their responses and all events.
 * Created responses are in request order and precede the events of their watcher. No method blocks.
 *
 * <p>A stream holds no events: the transport takes them from a shared cache when it has room, and a
 * stream that is not polled costs nothing. The transport must bound the requests: it must stop
 * reading them while {@link #acceptsRequests()} is false, and check again after each poll.
 *
 * <p>Confined to the event loop for which it was opened.
 */
public final class WatchStream implements AutoCloseable {
  private static final ToLongFunction<List<ByteString>> SERIALIZED_SIZE =
      fields -> fields.stream().mapToLong(ByteString::size).sum();

  private final String owner;
  private final WatchDispatcher dispatcher;

  final StreamWatchers watchers;
  final StreamCursor cursor;
  final WatchAuthorizer authorizer;

  ToLongFunction<List<ByteString>> sizer = SERIALIZED_SIZE;
  private boolean halfClosed;
  private boolean closed;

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
      ClientAccount defaultClient,
      long hashSeed,
      Runnable onOutbound,
      WatchDispatcher dispatcher) {
    this.owner = owner;
    this.authorizer = authorizer;
    this.watchers = new StreamWatchers(hashSeed);
    this.flow = new Flow(defaultClient, Priority.NORMAL);
    this.dispatcher = dispatcher;
    this.cursor = new StreamCursor(this, dispatcher, onOutbound);
    dispatcher.onStreamOpened();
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
    }
  }

  /**
   * Sets how the size in {@link WatchMessage.Start} is computed, for a transport that converts the
   * events to another format. Must be called before the first request.
   *
   * @param sizer returns the size of whole {@code events} fields of a response. The sizes of
   *     several calls may be added up. It must be thread-safe. Only streams with equal sizers share
   *     the read of a large revision.
   */
  public void setSizer(ToLongFunction<List<ByteString>> sizer) {
    this.sizer = sizer;
  }

  /** Returns the stream's client, with the highest priority of its watchers. */
  public Flow flow() {
    return flow;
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
    if (!closed) {
      dispatcher.reject(this, cancelReason);
    }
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
    cursor.wakeTransport();
  }

  /**
   * Returns whether no message is left or will follow, because the stream is half-closed and all
   * its watchers have ended. The {@code onOutbound} callback signals that.
   */
  public boolean isFinished() {
    return halfClosed && watchers.activeCount() == 0 && cursor.isIdle();
  }

  /**
   * Returns whether the transport may submit another request now. None may overtake a progress
   * request, or a cancellation would discard the events that precede its response.
   */
  public boolean acceptsRequests() {
    return pendingProgressRequests == 0 && cursor.acceptsRequests();
  }

  /**
   * Returns the heap that the transport must charge to the client: that of the watchers, and of the
   * responses that cannot be read again. A watcher that the server has canceled counts until its
   * client cancels it too.
   */
  public long heldBytes() {
    return watchers.bytes() + cursor.heldBytes();
  }

  /**
   * Returns the next message to send, or null if there is none. After a null, the {@code
   * onOutbound} callback signals new messages; it may do so before this method returns. Poll only
   * when the result can be sent at once.
   *
   * @param maxBytes the most bytes of events to return; positive. A larger message is returned as a
   *     {@link WatchMessage.Start}, followed by {@link WatchMessage.Part}s.
   */
  public @Nullable WatchMessage poll(int maxBytes) {
    return closed ? null : cursor.poll(maxBytes);
  }

  /** Closes the stream, cancels all its watchers and drops its unsent messages. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    cursor.close();
    client().add(Usage.WATCH_STREAMS, -1);
    dispatcher.onStreamClosed(this);
  }

  ClientAccount client() {
    return flow.client();
  }

  String owner() {
    return owner;
  }
}
