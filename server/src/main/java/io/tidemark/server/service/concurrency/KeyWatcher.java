package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One watch at a time on keys of a queue. What comes is handed over on a read thread, one message
 * after the other; after {@link #stop} nothing comes any more. Any thread may call.
 */
final class KeyWatcher implements AutoCloseable {
  private final LocalKvClient client;
  private final WatchAuthorizer authorizer;
  private final Listener listener;
  private final BooleanSupplier isReady;
  private final AtomicBoolean pollScheduled = new AtomicBoolean();

  /** Held while messages are handed over. */
  private final Object deliveryLock = new Object();

  @GuardedBy("this")
  private @Nullable WatchStream stream;

  @GuardedBy("this")
  private boolean closed;

  /**
   * A watch on nothing yet.
   *
   * @param authorizer a watch that it cancels is reported as lost
   * @param isReady whether another message may be handed over; when it may again, call {@link
   *     #resume}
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

  /** Thread: a read thread. */
  interface Listener {
    /** Something happened to the keys. The watch goes on until it is stopped. */
    void onEvents(List<EncodedEvent> events);

    /** The watch has lost its place: read the keys again and watch from there. */
    void onWatchLost();

    /** The member has too many watches. */
    void onRejected(CallRejectedException cause);
  }

  /** Watches from a revision on, in place of what was watched before. */
  synchronized void start(KeyRange range, long fromRevision, boolean deletesOnly) {
    stop();
    if (closed) {
      return;
    }
    WatchStream opened =
        client.replica().watchableStore().newWatchStream("", authorizer, this::schedulePoll);
    stream = opened;
    opened.create(new WatchSpec(range, fromRevision, 0, false, deletesOnly, false, false, false));
  }

  /** Ends the present watch, if there is one. */
  synchronized void stop() {
    if (stream != null) {
      stream.close();
      stream = null;
    }
  }

  /** Ends it for good. */
  @Override
  public synchronized void close() {
    closed = true;
    stop();
  }

  /** Hands over what waits. */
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
