package io.tidemark.raftcore.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.concurrent.Futures;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches a member's lease keep-alives into renewal requests to the leader.
 *
 * <p>A small batch waits until no request is in flight. A large batch is pipelined, because the
 * leader puts many requests into one log entry and a request that misses it must wait for the next.
 * A failed request is retried on the next leader event or tick, until the deadline of its
 * keep-alives.
 *
 * <p>Tracks at most 262,144 keep-alives and rejects more with "too many requests". Thread-safe;
 * never blocks.
 */
public final class KeepAliveBatcher {
  private static final int MAX_WAITERS = 1 << 18;
  private static final int MAX_LEASES_PER_REQUEST = 2048;

  /** The smallest batch that is sent while other requests are in flight. */
  private static final int MIN_PIPELINED_BATCH = 64;

  private static final int MAX_IN_FLIGHT_REQUESTS = 32;

  private final RenewalTransport transport;
  private final BooleanSupplier hasLeader;
  private final long timeoutNanos;
  private final Executor completions;

  @GuardedBy("this")
  private final Deque<Waiter> unsent = new ArrayDeque<>();

  @GuardedBy("this")
  private final Deque<Waiter> byDeadline = new ArrayDeque<>();

  /** Requests in flight, oldest first. */
  @GuardedBy("this")
  private final Deque<RenewRequest> inFlight = new ArrayDeque<>();

  /** Set when a request fails. Nothing is sent until the next tick or leader event. */
  @GuardedBy("this")
  private boolean backingOff;

  @GuardedBy("this")
  private @Nullable EtcdError closeError;

  /** Creates a batcher whose keep-alives fail after {@code timeout}. */
  public KeepAliveBatcher(
      RenewalTransport transport,
      BooleanSupplier hasLeader,
      Duration timeout,
      Executor completions) {
    this.transport = transport;
    this.hasLeader = hasLeader;
    this.timeoutNanos = timeout.toNanos();
    this.completions = completions;
  }

  /** Renews a lease. The future never completes exceptionally. */
  public CompletableFuture<KeepAliveResult> keepAlive(long id) {
    Waiter waiter = new Waiter(id, System.nanoTime() + timeoutNanos);
    synchronized (this) {
      EtcdError rejection =
          byDeadline.size() >= MAX_WAITERS ? EtcdError.TOO_MANY_REQUESTS : closeError;
      if (rejection != null) {
        return CompletableFuture.completedFuture(new KeepAliveResult.Failed(rejection));
      }
      unsent.add(waiter);
      byDeadline.add(waiter);
    }
    maybeSend(false);
    return waiter.future;
  }

  /**
   * Handles a leader being elected or becoming ready. Requests in flight are resent, because the
   * old leader may never respond.
   */
  public void onLeaderEvent() {
    synchronized (this) {
      while (!inFlight.isEmpty()) {
        requeue(inFlight.removeLast());
      }
    }
    maybeSend(true);
  }

  /** Fails timed-out keep-alives and retries failed requests. Called several times a second. */
  public void tick() {
    long now = System.nanoTime();
    List<Waiter> expired = new ArrayList<>();
    synchronized (this) {
      for (Waiter head = byDeadline.peek();
          head != null && (head.future.isDone() || head.deadlineNanos - now <= 0);
          head = byDeadline.peek()) {
        expired.add(byDeadline.remove());
      }
      if (!expired.isEmpty()) {
        unsent.removeIf(w -> w.future.isDone() || w.deadlineNanos - now <= 0);
      }
    }
    fail(expired, hasLeader.getAsBoolean() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER);
    maybeSend(true);
  }

  /** Fails all pending and future keep-alives. */
  public void close() {
    List<Waiter> all;
    synchronized (this) {
      closeError = EtcdError.STOPPED;
      all = List.copyOf(byDeadline);
      byDeadline.clear();
      unsent.clear();
    }
    fail(all, EtcdError.STOPPED);
  }

  private void maybeSend(boolean resetBackoff) {
    RenewRequest request = new RenewRequest();
    List<Waiter> waiters = request.waiters;
    synchronized (this) {
      backingOff = backingOff && !resetBackoff;
      boolean batchTooSmall = !inFlight.isEmpty() && unsent.size() < MIN_PIPELINED_BATCH;
      if (batchTooSmall
          || backingOff
          || unsent.isEmpty()
          || inFlight.size() == MAX_IN_FLIGHT_REQUESTS) {
        return;
      }
      while (!unsent.isEmpty() && waiters.size() < MAX_LEASES_PER_REQUEST) {
        waiters.add(unsent.remove());
      }
      inFlight.add(request);
    }
    long[] ids = waiters.stream().mapToLong(w -> w.id).toArray();
    Futures.whenComplete(
        transport.renew(ids), (ttls, failure) -> onResponse(request, ttls, failure));
  }

  private void onResponse(
      RenewRequest request, long @Nullable [] ttls, @Nullable Throwable failure) {
    List<Waiter> waiters = request.waiters;
    boolean succeeded = ttls != null && ttls.length == waiters.size() && failure == null;
    synchronized (this) {
      if (inFlight.remove(request)) {
        backingOff = !succeeded;
        if (!succeeded) {
          requeue(request);
        }
      }
    }
    if (!succeeded || ttls == null) {
      return; // retried on the next leader event or tick
    }
    completions.execute(
        () -> {
          for (int i = 0; i < ttls.length; i++) {
            waiters.get(i).future.complete(new KeepAliveResult.Renewed(ttls[i]));
          }
        });
    maybeSend(false);
  }

  /** Puts the unfinished waiters of a request back at the head of the queue, in order. */
  @GuardedBy("this")
  private void requeue(RenewRequest request) {
    for (int i = request.waiters.size() - 1; i >= 0; i--) {
      Waiter waiter = request.waiters.get(i);
      if (!waiter.future.isDone()) {
        unsent.addFirst(waiter);
      }
    }
  }

  private void fail(List<Waiter> waiters, EtcdError error) {
    List<Waiter> pending = waiters.stream().filter(w -> !w.future.isDone()).toList();
    if (!pending.isEmpty()) {
      completions.execute(
          () -> pending.forEach(w -> w.future.complete(new KeepAliveResult.Failed(error))));
    }
  }

  /** Compared by identity, because a resent request may have the same waiters. */
  private static final class RenewRequest {
    final List<Waiter> waiters = new ArrayList<>();
  }

  private static final class Waiter {
    final long id;
    final CompletableFuture<KeepAliveResult> future = new CompletableFuture<>();
    final long deadlineNanos;

    Waiter(long id, long deadlineNanos) {
      this.id = id;
      this.deadlineNanos = deadlineNanos;
    }
  }
}
