package io.tidemark.member.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.Futures;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Coalesces idempotent operations into requests to the leader, and retries them until they time
 * out.
 *
 * <p>An operation waits until no request is in flight, or until enough have accumulated to pipeline
 * another. A request contains only operations that arrived before it was sent. After a failed
 * request, nothing is sent until the next {@link #tick} or {@link #onLeaderEvent}. Requests in
 * flight are resent when they are slow or the leader changes; the first response that arrives
 * completes an operation.
 *
 * <p>Thread-safe; never blocks.
 *
 * @param <R> the result of an operation, which also represents its failure
 * @param <W> a pending operation
 */
public abstract class LeaderRequestBatcher<R, W extends LeaderRequestBatcher.Waiter<R>> {
  /**
   * The limits of a batcher.
   *
   * @param maxWaiters the number of tracked operations beyond which new ones fail with "too many
   *     requests"
   * @param maxBatch the largest number of operations in one request
   * @param minPipelinedBatch the smallest batch that is sent while other requests are in flight
   * @param maxInFlight the largest number of requests in flight, not counting those that were
   *     resent
   * @param resendNanos how long a request may be in flight before it is resent
   */
  public record Limits(
      int maxWaiters, int maxBatch, int minPipelinedBatch, int maxInFlight, long resendNanos) {}

  /**
   * A pending operation. A subclass may add its arguments.
   *
   * @param <R> the result of the operation
   */
  public static class Waiter<R> {
    final CompletableFuture<R> future = new CompletableFuture<>();

    /**
     * When the operation times out. Not volatile: it is set before the waiter is queued under the
     * batcher's lock.
     */
    long deadlineNanos;

    int operations;

    /** Completes the operation unless it has completed before. Call without a lock. */
    public final void complete(R result) {
      future.complete(result);
    }

    /** Returns the number of operations that share the result. */
    public final int operations() {
      return operations;
    }

    final boolean isDoneOrExpired(long nowNanos) {
      return future.isDone() || deadlineNanos - nowNanos <= 0;
    }
  }

  /**
   * One request to the leader. Compared by identity, because a resent request may carry the same
   * operations as the original.
   */
  private final class Request {
    final List<W> waiters = new ArrayList<>();
    final long sentNanos = nanoClock.getAsLong();
  }

  /** Completes the futures of operations. */
  protected final Executor completionExecutor;

  /** The monotonic clock of all deadlines, in nanoseconds. */
  protected final LongSupplier nanoClock;

  private final Limits limits;
  protected final long timeoutNanos;
  private final Runnable requestTick;
  private final LongAdder failed = new LongAdder();

  @GuardedBy("this")
  private final Deque<W> unsent = new ArrayDeque<>();

  @GuardedBy("this")
  private final Deque<W> byDeadline = new ArrayDeque<>();

  @GuardedBy("this")
  private final List<W> postponed = new ArrayList<>();

  /** Requests in flight, oldest first. */
  @GuardedBy("this")
  private final Deque<Request> inFlight = new ArrayDeque<>();

  @GuardedBy("this")
  private long operations;

  @GuardedBy("this")
  private boolean backingOff;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Creates a batcher whose operations fail after {@code timeout}.
   *
   * @param requestTick arranges for a call of {@link #tick} within a fraction of a second
   */
  protected LeaderRequestBatcher(
      Limits limits,
      Duration timeout,
      Runnable requestTick,
      Executor completionExecutor,
      LongSupplier nanoClock) {
    this.requestTick = requestTick;
    this.limits = limits;
    this.timeoutNanos = timeout.toNanos();
    this.completionExecutor = completionExecutor;
    this.nanoClock = nanoClock;
  }

  /**
   * Sends one request, and on success arranges for its waiters to be completed. Called without the
   * lock; must not block or modify the list.
   *
   * @return a future that completes with the response, and fails if the request must be retried
   */
  protected abstract CompletableFuture<?> send(List<W> waiters);

  /** Returns the result of an operation that has failed. */
  protected abstract R failure(EtcdError error);

  /**
   * Returns the error to report for a timed-out operation. A subclass may choose it by its current
   * state.
   */
  protected EtcdError timeoutError() {
    return EtcdError.TIMEOUT;
  }

  /** Starts {@code count} operations with one result. The future never completes exceptionally. */
  protected final CompletableFuture<R> submit(W waiter, int count) {
    waiter.operations = count;
    waiter.deadlineNanos = nanoClock.getAsLong() + timeoutNanos;
    synchronized (this) {
      while (!byDeadline.isEmpty() && byDeadline.element().future.isDone()) {
        operations -= byDeadline.remove().operations;
      }
      if (closed || operations >= limits.maxWaiters()) {
        return CompletableFuture.completedFuture(
            failure(closed ? EtcdError.STOPPED : EtcdError.TOO_MANY_REQUESTS));
      }
      unsent.add(waiter);
      byDeadline.add(waiter);
      operations += count;
    }
    requestTick.run();
    maybeSend(false);
    return waiter.future;
  }

  /** Sends an operation again at the next tick. Others do not wait for it. */
  protected final synchronized void postpone(W waiter) {
    if (!waiter.future.isDone()) {
      postponed.add(waiter);
    }
  }

  /**
   * Handles a leader being elected or becoming ready. Requests in flight are resent, because the
   * old leader may never respond.
   */
  public final void onLeaderEvent() {
    synchronized (this) {
      requeueInFlight();
    }
    maybeSend(true);
  }

  /**
   * Fails timed-out operations and retries failed or slow requests. Requests another tick while any
   * operation or request is pending.
   */
  public final void tick() {
    long now = nanoClock.getAsLong();
    List<W> expired = new ArrayList<>();
    synchronized (this) {
      if (!inFlight.isEmpty() && now - inFlight.element().sentNanos > limits.resendNanos()) {
        requeueInFlight();
      }
      while (!byDeadline.isEmpty() && byDeadline.element().isDoneOrExpired(now)) {
        operations -= byDeadline.element().operations;
        expired.add(byDeadline.remove());
      }
      unsent.addAll(postponed);
      postponed.clear();
      if (!expired.isEmpty()) {
        unsent.removeIf(waiter -> waiter.isDoneOrExpired(now));
      }
      if (!byDeadline.isEmpty() || !unsent.isEmpty() || !inFlight.isEmpty()) {
        requestTick.run();
      }
    }
    fail(expired, timeoutError());
    maybeSend(true);
  }

  /** Fails all pending and future operations. */
  public final void close() {
    List<W> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(byDeadline);
      byDeadline.clear();
      unsent.clear();
      inFlight.clear();
    }
    fail(all, EtcdError.STOPPED);
  }

  /** Returns whether half of the limit is in use. Callers that can wait should then do so. */
  public final synchronized boolean isBacklogged() {
    return operations >= limits.maxWaiters() / 2;
  }

  /** Returns the number of operations that have timed out or were pending at {@link #close}. */
  protected final long failedOperations() {
    return failed.sum();
  }

  private void maybeSend(boolean resetBackoff) {
    Request request;
    synchronized (this) {
      backingOff = backingOff && !resetBackoff;
      int minBatch = inFlight.isEmpty() ? 1 : limits.minPipelinedBatch();
      if (backingOff || unsent.size() < minBatch || inFlight.size() == limits.maxInFlight()) {
        return;
      }
      request = new Request();
      while (!unsent.isEmpty() && request.waiters.size() < limits.maxBatch()) {
        request.waiters.add(unsent.remove());
      }
      inFlight.add(request);
    }
    Futures.whenComplete(
        send(request.waiters), (response, failure) -> onResponse(request, failure == null));
  }

  private void onResponse(Request request, boolean succeeded) {
    synchronized (this) {
      if (inFlight.remove(request)) {
        backingOff = !succeeded;
        if (!succeeded) {
          requeue(request);
        }
      }
    }
    if (succeeded) {
      maybeSend(false);
    }
  }

  @GuardedBy("this")
  private void requeueInFlight() {
    while (!inFlight.isEmpty()) {
      requeue(inFlight.removeLast());
    }
  }

  /** Puts the unfinished waiters of a request back at the head of the queue, in order. */
  @GuardedBy("this")
  private void requeue(Request request) {
    for (int i = request.waiters.size() - 1; i >= 0; i--) {
      W waiter = request.waiters.get(i);
      if (!waiter.future.isDone()) {
        unsent.addFirst(waiter);
      }
    }
  }

  private void fail(List<W> waiters, EtcdError error) {
    List<W> pending = waiters.stream().filter(waiter -> !waiter.future.isDone()).toList();
    if (!pending.isEmpty()) {
      failed.add(pending.size());
      R result = failure(error);
      completionExecutor.execute(() -> pending.forEach(waiter -> waiter.complete(result)));
    }
  }
}
