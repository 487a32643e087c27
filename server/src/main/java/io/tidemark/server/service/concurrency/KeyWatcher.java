package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs at most one watch at a time on the keys of a lock or an election. Messages are delivered to
 * the listener sequentially on a read thread, and no further message is polled after {@link #stop}.
 * Thread-safe.
 */
final class KeyWatcher implements AutoCloseable {
  private final LocalKvClient client;
  private final WatchAuthorizer authorizer;
  private final Listener listener;
  private final BooleanSupplier isReady;
  private final AtomicBoolean pollScheduled = new AtomicBoolean();

  /** Serializes the delivery of messages to the listener. */
  private final Object deliveryLock = new Object();

  @GuardedBy("this")
  private @Nullable WatchStream stream;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Creates a watcher with no active watch.
   *
   * @param authorizer authorizes the watch; a watch that it cancels is reported as lost
   * @param isReady whether the listener can accept another message (backpressure); call {@link
   *     #resume} when it becomes true again
   */
  KeyWatcher(
      LocalKvClient client,
      WatchAuthorizer authorizer,
      Listener listener,
      BooleanSupplier isReady) {
    this.client = client;
    this.authorizer = authorizer;
    this.listener = listener;
    this.isReady = isReady;
  }

  /** Receives the watch's messages on a read thread. */
  interface Listener {
    /** Called when watched keys have changed. The watch continues until it is stopped. */
    void onEvents(List<EncodedEvent> events);

    /**
     * Called when the watch was compacted or has failed. The listener must read the keys again and
     * start a new watch.
     */
    void onWatchLost();

    /** Called when the watch was rejected because the member has too many watches. */
    void onRejected(CallRejectedException cause);
  }

  /** Replaces the active watch with one that starts at {@code fromRevision}. */
  synchronized void start(KeyRange range, long fromRevision, boolean deletesOnly) {
    stop();
    if (closed) {
      return;
    }
    WatchStream opened = client.newWatchStream(authorizer, this::schedulePoll);
    stream = opened;
    WatchOptions options =
        WatchOptions.of(new ClientOptions(opened.flow().priority(), false, false));
    opened.create(
        new WatchSpec(range, fromRevision, 0, false, deletesOnly, false, false, false, options));
  }

  /** Cancels the active watch, if any. */
  synchronized void stop() {
    if (stream != null) {
      stream.close();
      stream = null;
    }
  }

  /** Cancels the active watch and prevents new ones. */
  @Override
  public synchronized void close() {
    closed = true;
    stop();
  }

  /** Resumes the delivery of queued messages. */
  void resume() {
    schedulePoll();
  }

  private void schedulePoll() {
    if (pollScheduled.compareAndSet(false, true)) {
      client.executor().execute(this::poll);
    }
  }

  private void poll() {
    pollScheduled.set(false);
    synchronized (deliveryLock) {
      for (WatchMessage message = nextMessage(); message != null; message = nextMessage()) {
        if (message instanceof WatchMessage.Events events) {
          listener.onEvents(events.events());
        } else if (message instanceof WatchMessage.Compacted
            || message instanceof WatchMessage.Failed) {
          stop();
          listener.onWatchLost();
        } else if (message instanceof WatchMessage.Rejected rejection) {
          stop();
          listener.onRejected(new CallRejectedException(rejection.reason()));
        }
      }
    }
  }

  private synchronized @Nullable WatchMessage nextMessage() {
    return stream == null || !isReady.getAsBoolean() ? null : stream.poll();
  }
}
