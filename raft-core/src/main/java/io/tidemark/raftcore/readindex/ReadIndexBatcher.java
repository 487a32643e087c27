package io.tidemark.raftcore.readindex;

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
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches a member's linearizable reads into ReadIndex requests, like etcd's {@code
 * linearizableReadLoop}. All waiting reads share the next request and then wait until this member
 * has applied the returned index.
 *
 * <p>A read may use the response to any request that was sent after the read arrived. One request
 * is in flight at a time, unless its response takes more than 500 ms. A failed request is retried
 * on the next leader event or tick, until the reads time out. Thread-safe; never blocks.
 */
public final class ReadIndexBatcher {
  /**
   * Another request is sent after this long without a response, like etcd's {@code
   * readIndexRetryTime}.
   */
  private static final long RETRY_TIMEOUT_NANOS = 500_000_000;

  private final ReadIndexSource source;
  private final AppliedIndexTracker appliedIndex;
  private final long timeoutNanos;
  private final Executor completionExecutor;
  private final LongSupplier nanoClock;
  private final LongAdder slow = new LongAdder();
  private final LongAdder failed = new LongAdder();

  /** The reads that have no read index yet, in arrival order. */
  @GuardedBy("this")
  private final Deque<Waiter> awaitingIndex = new ArrayDeque<>();

  @GuardedBy("this")
  private final Deque<Waiter> byDeadline = new ArrayDeque<>();

  /** The ID of the latest request. IDs start at 1. */
  @GuardedBy("this")
  private long lastRequestId;

  @GuardedBy("this")
  private long lastRequestNanos;

  /** Whether the latest request is in flight and has not exceeded the retry timeout. */
  @GuardedBy("this")
  private boolean requestInFlight;

  /** Set when the latest request fails. Nothing is sent until the next tick or leader event. */
  @GuardedBy("this")
  private boolean backingOff;

  @GuardedBy("this")
  private @Nullable EtcdError closeError;

  /** Creates a batcher whose barriers fail after {@code timeout}. */
  public ReadIndexBatcher(
      ReadIndexSource source,
      AppliedIndexTracker appliedIndex,
      Duration timeout,
      Executor completionExecutor) {
    this(source, appliedIndex, timeout, completionExecutor, System::nanoTime);
  }

  ReadIndexBatcher(
      ReadIndexSource source,
      AppliedIndexTracker appliedIndex,
      Duration timeout,
      Executor completionExecutor,
      LongSupplier nanoClock) {
    this.source = source;
    this.appliedIndex = appliedIndex;
    this.timeoutNanos = timeout.toNanos();
    this.completionExecutor = completionExecutor;
    this.nanoClock = nanoClock;
  }

  /** Requests a read barrier. The future never completes exceptionally. */
  public CompletableFuture<ReadBarrierResult> readBarrier() {
    long deadlineNanos = nanoClock.getAsLong() + timeoutNanos;
    Waiter waiter;
    synchronized (this) {
      if (closeError != null) {
        return CompletableFuture.completedFuture(new ReadBarrierResult.Failed(closeError));
      }
      waiter = new Waiter(lastRequestId + 1, deadlineNanos);
      awaitingIndex.add(waiter);
      byDeadline.add(waiter);
    }
    maybeSend(false);
    return waiter.future;
  }

  /** Ends any backoff. Called when a leader is elected or becomes ready. */
  public void onLeaderEvent() {
    maybeSend(true);
  }

  /**
   * Fails timed-out barriers and retries failed or slow requests. Called several times a second.
   */
  public void tick() {
    long now = nanoClock.getAsLong();
    List<Waiter> expired = new ArrayList<>();
    synchronized (this) {
      for (Waiter head = byDeadline.peek();
          head != null && (head.future.isDone() || head.deadlineNanos - now <= 0);
          head = byDeadline.peek()) {
        expired.add(byDeadline.remove());
      }
      awaitingIndex.removeIf(w -> w.future.isDone() || w.deadlineNanos - now <= 0);
      requestInFlight = requestInFlight && now - lastRequestNanos <= RETRY_TIMEOUT_NANOS;
    }
    fail(expired, EtcdError.TIMEOUT);
    maybeSend(true);
  }

  /** Fails all pending and future barriers. */
  public void close() {
    List<Waiter> all;
    synchronized (this) {
      closeError = EtcdError.STOPPED;
      all = List.copyOf(byDeadline);
      byDeadline.clear();
      awaitingIndex.clear();
    }
    fail(all, EtcdError.STOPPED);
  }

  /** Returns the number of ReadIndex requests since startup that took more than 500 ms. */
  public long slowReadIndexes() {
    return slow.sum();
  }

  /** Returns the number of barriers that have failed since startup. */
  public long failedReads() {
    return failed.sum();
  }

  private void maybeSend(boolean resetBackoff) {
    long startNanos;
    long requestId;
    synchronized (this) {
      backingOff = backingOff && !resetBackoff;
      if (requestInFlight || backingOff || awaitingIndex.isEmpty()) {
        return;
      }
      startNanos = nanoClock.getAsLong();
      requestId = ++lastRequestId;
      lastRequestNanos = startNanos;
      requestInFlight = true;
    }
    Futures.whenComplete(
        source.readIndex(),
        (index, failure) -> {
          if (nanoClock.getAsLong() - startNanos > RETRY_TIMEOUT_NANOS) {
            slow.increment();
          }
          onResponse(requestId, index);
        });
  }

  /**
   * Handles the completion of a ReadIndex request.
   *
   * @param index the read index, or null if the request failed
   */
  private void onResponse(long requestId, @Nullable Long index) {
    List<Waiter> batch = new ArrayList<>();
    synchronized (this) {
      if (requestId == lastRequestId) {
        requestInFlight = false;
        backingOff = index == null;
      }
      if (index == null) {
        return; // retried on the next leader event or tick
      }
      for (Waiter head = awaitingIndex.peek();
          head != null && head.requestId <= requestId;
          head = awaitingIndex.peek()) {
        batch.add(awaitingIndex.remove());
      }
    }
    ReadBarrierResult passed = new ReadBarrierResult.Passed(index);
    appliedIndex.whenReached(
        index,
        () -> completionExecutor.execute(() -> batch.forEach(w -> w.future.complete(passed))));
    maybeSend(false);
  }

  private void fail(List<Waiter> waiters, EtcdError error) {
    if (!waiters.isEmpty()) {
      failed.add(waiters.stream().filter(w -> !w.future.isDone()).count());
      completionExecutor.execute(
          () -> waiters.forEach(w -> w.future.complete(new ReadBarrierResult.Failed(error))));
    }
  }

  private static final class Waiter {
    final CompletableFuture<ReadBarrierResult> future = new CompletableFuture<>();

    /** The ID of the first request sent after this read arrived. */
    final long requestId;

    final long deadlineNanos;

    Waiter(long requestId, long deadlineNanos) {
      this.requestId = requestId;
      this.deadlineNanos = deadlineNanos;
    }
  }
}
