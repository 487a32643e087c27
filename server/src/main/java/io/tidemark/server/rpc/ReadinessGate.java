package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds client requests back until a member has caught up with a leader after its start.
 *
 * <p>The store has no write-ahead log of its own, so after a crash it is older than what the member
 * has served: older data, and older users and roles. The Raft log has the rest, but only a leader
 * can say how much of that is committed. etcd, too, serves its client URLs only once the member has
 * published itself through the log. The gate opens once and stays open when the leader is lost.
 *
 * <p>{@link MethodRegistry} puts the gate in front of every method, so it checks each call, whether
 * that came as gRPC, through the JSON gateway or from the console. A call waits for at most 7 s and
 * then fails with UNAVAILABLE; so does at once any call beyond {@link #MAX_WAITING_CALLS}.
 *
 * <p>Thread-safe; nothing blocks.
 */
public final class ReadinessGate implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(ReadinessGate.class);

  /** As long as a write waits for a leader by default. */
  private static final long TIMEOUT_SECONDS = 7;

  /** Each waiting call may hold a flow-control window of 64 KiB that no other limit counts. */
  public static final int MAX_WAITING_CALLS = 256;

  /** The error text for a request that has waited for the gate in vain. */
  public static final String NOT_READY =
      "etcdserver: member is not ready: it has not caught up with a leader since it started";

  @GuardedBy("this")
  private final Set<Runnable> waiters = new LinkedHashSet<>();

  private final Semaphore waitingCalls = new Semaphore(MAX_WAITING_CALLS);
  private volatile boolean open;

  /** Returns a gate that holds nothing back. */
  public static ReadinessGate alreadyOpen() {
    ReadinessGate gate = new ReadinessGate();
    gate.open();
    return gate;
  }

  public boolean isOpen() {
    return open;
  }

  /** Opens the gate and runs the waiters on the calling thread. */
  public void open() {
    List<Runnable> released;
    synchronized (this) {
      open = true;
      released = List.copyOf(waiters);
      waiters.clear();
    }
    released.forEach(Runnable::run);
  }

  /**
   * Runs {@code waiter} once when the gate opens, or at once if it is open.
   *
   * @param waiter must not block; adding the same instance again has no effect while it waits
   */
  public void whenOpen(Runnable waiter) {
    synchronized (this) {
      if (!open) {
        waiters.add(waiter);
        return;
      }
    }
    waiter.run();
  }

  /** Removes a waiter whose client is gone or has timed out. */
  public synchronized void cancel(Runnable waiter) {
    waiters.remove(waiter);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> handler) {
    if (open) {
      return handler.startCall(call, headers);
    }
    if (!waitingCalls.tryAcquire()) {
      reject(call);
      return new ServerCall.Listener<>() {};
    }
    return new WaitingCall<>(call, () -> handler.startCall(call, headers));
  }

  private static void reject(ServerCall<?, ?> call) {
    call.close(Status.UNAVAILABLE.withDescription(NOT_READY), new Metadata());
  }

  /** Starts the handler when the gate opens. Thread: the call's event loop. */
  private final class WaitingCall<Q> extends ServerCall.Listener<Q> {
    private final CompletableFuture<Boolean> admitted = new CompletableFuture<>();

    /**
     * Events that the handler has yet to see. A handler may receive messages from within {@code
     * startCall}, before its listener is known. Bounded by the messages that it has requested.
     */
    private final Queue<Consumer<ServerCall.Listener<Q>>> events = new ArrayDeque<>();

    private ServerCall.@Nullable Listener<Q> delegate;

    WaitingCall(ServerCall<Q, ?> call, Supplier<ServerCall.Listener<Q>> handler) {
      Runnable waiter = () -> admitted.complete(true);
      Context context = Context.current();
      whenOpen(waiter);
      var unused =
          admitted
              .completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .thenAcceptAsync(
                  isAdmitted -> {
                    cancel(waiter);
                    waitingCalls.release();
                    if (call.isCancelled()) {
                      return;
                    }
                    if (isAdmitted) {
                      context.run(() -> start(handler.get()));
                    } else {
                      reject(call);
                    }
                  },
                  CallAttributes.eventLoop(call.getAttributes()))
              .exceptionally(
                  failure -> {
                    LOG.error("request failed with an internal error", failure);
                    call.close(Status.fromThrowable(failure), new Metadata());
                    return null;
                  });
    }

    private void start(ServerCall.Listener<Q> listener) {
      try {
        while (!events.isEmpty()) {
          events.remove().accept(listener);
        }
      } finally {
        delegate = listener;
      }
    }

    private void forward(Consumer<ServerCall.Listener<Q>> event) {
      if (delegate == null) {
        events.add(event);
      } else {
        event.accept(delegate);
      }
    }

    @Override
    public void onMessage(Q message) {
      forward(listener -> listener.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      forward(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onReady() {
      forward(ServerCall.Listener::onReady);
    }

    @Override
    public void onComplete() {
      forward(ServerCall.Listener::onComplete);
    }

    @Override
    public void onCancel() {
      admitted.complete(false);
      forward(ServerCall.Listener::onCancel);
    }
  }
}
