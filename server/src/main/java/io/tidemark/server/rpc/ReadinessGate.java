package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.tidemark.common.concurrent.Futures;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds back client requests after startup until the member has caught up with a leader.
 *
 * <p>The store has no write-ahead log of its own, so after a crash its data, users and roles may be
 * older than what the member has already served. The Raft log has the missing entries, but only a
 * leader can determine how many of them are committed. Similarly, etcd serves its client URLs only
 * after the member has published itself through Raft. The gate opens once and stays open if the
 * leader is lost.
 *
 * <p>{@link MethodRegistry} applies the gate to every method but the console's list of members, so
 * it covers calls from gRPC, the JSON gateway and the console. A call waits for at most 7 s and
 * then fails with UNAVAILABLE.
 *
 * <p>Thread-safe; no method blocks.
 *
 * <p>Compare etcd's {@code ReadyNotify}.
 */
public final class ReadinessGate implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(ReadinessGate.class);

  /**
   * How long a call waits for the starting member to catch up before it fails; matches the default
   * time that a write waits for a leader.
   */
  private static final long TIMEOUT_SECONDS = 7;

  /**
   * The error message for a request that is rejected because the starting member has not caught up
   * with a leader.
   */
  public static final String NOT_READY =
      "etcdserver: member is not ready: it has not caught up with a leader since it started";

  @GuardedBy("this")
  private final Set<Runnable> waiters = new LinkedHashSet<>();

  private volatile boolean open;

  /** Returns a gate that holds back no requests. */
  public static ReadinessGate alreadyOpen() {
    ReadinessGate gate = new ReadinessGate();
    gate.open();
    return gate;
  }

  public boolean isOpen() {
    return open;
  }

  /**
   * Lets requests through from now on, and runs the {@link #whenOpen} callbacks on the calling
   * thread.
   */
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
   * Runs {@code waiter} once when the gate opens, or immediately if it is open.
   *
   * @param waiter must not block; adding the same instance again while it waits has no effect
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

  /** Returns a future that tells whether the gate opened in time. Completing it ends the wait. */
  public CompletableFuture<Boolean> awaitOpen() {
    if (open) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> opened = new CompletableFuture<>();
    Runnable waiter = () -> opened.complete(true);
    whenOpen(waiter);
    Futures.whenComplete(
        opened.completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS),
        (result, failure) -> cancel(waiter));
    return opened;
  }

  /** Removes a waiter whose client is gone or has timed out. */
  public synchronized void cancel(Runnable waiter) {
    waiters.remove(waiter);
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> handler) {
    if (open) {
      return handler.startCall(call, headers);
    }

    return new WaitingCall<>(call, () -> handler.startCall(call, headers));
  }

  private static void reject(ServerCall<?, ?> call) {
    call.close(Status.UNAVAILABLE.withDescription(NOT_READY), new Metadata());
  }

  /**
   * Delays starting a call's handler until the member has caught up with a leader. Confined to the
   * call's event loop.
   */
  private final class WaitingCall<ReqT> extends ServerCall.Listener<ReqT> {
    private final CompletableFuture<Boolean> admitted = awaitOpen();

    /**
     * Events not yet delivered to the handler. Messages may arrive during {@code startCall}, before
     * it has returned the listener. Bounded by the number of messages that the handler has
     * requested.
     */
    private final Queue<Consumer<ServerCall.Listener<ReqT>>> events = new ArrayDeque<>();

    private ServerCall.@Nullable Listener<ReqT> delegate;

    WaitingCall(ServerCall<ReqT, ?> call, Supplier<ServerCall.Listener<ReqT>> handler) {

      Context context = Context.current();
      var unused =
          admitted
              .thenAcceptAsync(
                  isAdmitted -> {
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
              .exceptionally(failure -> {
                LOG.error("request failed with an internal error", failure);
                call.close(Status.fromThrowable(failure), new Metadata());
                return null;
              });
    }

    private void start(ServerCall.Listener<ReqT> listener) {
      try {
        while (!events.isEmpty()) {
          events.remove().accept(listener);
        }
      } finally {
        delegate = listener;
      }
    }

    private void forward(Consumer<ServerCall.Listener<ReqT>> event) {
      if (delegate == null) {
        events.add(event);
      } else {
        event.accept(delegate);
      }
    }

    @Override
    public void onMessage(ReqT message) {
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
