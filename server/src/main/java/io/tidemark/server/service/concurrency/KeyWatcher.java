package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.watch.WatchStream;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs at most one watch at a time on the keys of a lock or an election. Messages are delivered to
 * the listener sequentially on a read thread, and no further message is delivered after {@link
 * #stop}. Thread-safe.
 */
final class KeyWatcher implements AutoCloseable {
  private final LocalKvClient client;
  private final WatchAuthorizer authorizer;
  private final Listener listener;
  private final BooleanSupplier isReady;

  /** Counts the stopped watches, so that their remaining messages are ignored. */
  private final AtomicLong generation = new AtomicLong();

  // Confined to the call's event loop.
  private @Nullable WatchStream stream;
  private long streamGeneration;
  private boolean delivering;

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

    /** Called when the watch was rejected. */
    void onRejected(CallRejectedException cause);
  }

  /** Replaces the active watch with one that starts at {@code fromRevision}. */
  synchronized void start(KeyRange range, long fromRevision, boolean deletesOnly) {
    stop();
    if (closed) {
      return;
    }
    long started = generation.get();
    CallAttributes.execute(
        client.eventLoop(),
        () -> {
          streamGeneration = started;
          stream = client.newWatchStream(authorizer, this::resume);
          WatchOptions options =
              WatchOptions.of(new ClientOptions(stream.flow().priority(), false, false));
          // With fragments, even a large revision arrives in whole events.
          stream.create(
              new WatchSpec(
                  range, fromRevision, 0, false, deletesOnly, false, false, true, options));
        });
  }

  /** Cancels the active watch, if any. */
  synchronized void stop() {
    generation.incrementAndGet();
    CallAttributes.execute(
        client.eventLoop(),
        () -> {
          if (stream != null) {
            stream.close();
            stream = null;
          }
        });
  }

  /** Cancels the active watch and prevents new ones. */
  @Override
  public synchronized void close() {
    closed = true;
    stop();
  }

  /** Resumes the delivery of queued messages. */
  void resume() {
    CallAttributes.execute(client.eventLoop(), this::poll);
  }

  private void poll() {
    while (!delivering && stream != null && isReady.getAsBoolean()) {
      WatchMessage message = stream.poll(Integer.MAX_VALUE);
      if (message == null) {
        return;
      }
      if (!(message instanceof WatchMessage.Created)) {
        delivering = true;
        long polled = streamGeneration;
        client
            .executor()
            .execute(() -> {
              if (polled == generation.get()) {
                deliver(message);
              }
              CallAttributes.execute(client.eventLoop(), this::onDelivered);
            });
      }
    }
  }

  private void onDelivered() {
    delivering = false;
    poll();
  }

  private void deliver(WatchMessage message) {
    if (message instanceof WatchMessage.Events events) {
      listener.onEvents(events.events());
    } else if (message instanceof WatchMessage.Rejected rejection) {
      stop();
      listener.onRejected(new CallRejectedException(rejection.reason()));
    } else {
      stop();
      listener.onWatchLost();
    }
  }
}
