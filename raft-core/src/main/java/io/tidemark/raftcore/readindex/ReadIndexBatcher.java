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
 * The member's side of the read barrier: all that wait share the next question for an index, then
 * wait for this member's apply.
 *
 * <p>A barrier's question always leaves after the barrier was asked for; the answer to that one or
 * to any later one will do. Questions leave one at a time, but none waits for a slow answer longer
 * than half a second. A question that fails is asked again at the next leader event or tick, until
 * the deadline of those who wait. Thread-safe; never blocks.
 */
public final class ReadIndexBatcher {
  /** As in etcd, which asks anew after so long. */
  private static final long RETRY_TIMEOUT_NANOS = 500_000_000;

  private final ReadIndexSource source;
  private final AppliedIndexTracker appliedIndex;
  private final long timeoutNanos;
  private final Executor completionExecutor;
  private final LongSupplier nanoClock;
  private final LongAdder slow = new LongAdder();
  private final LongAdder failed = new LongAdder();

  /** Who has no index yet, in the order they came. */
  @GuardedBy("this")
  private final Deque<Waiter> awaitingIndex = new ArrayDeque<>();

  @GuardedBy("this")
  private final Deque<Waiter> byDeadline = new ArrayDeque<>();

  /** The number of the newest question; they count from 1. */
  @GuardedBy("this")
  private long lastRequestId;

  @GuardedBy("this")
  private long lastRequestNanos;

  /** Whether the newest question is out and may still be answered soon. */
  @GuardedBy("this")
  private boolean requestInFlight;

  /** The newest question failed: no use asking before something changes. */
  @GuardedBy("this")
  private boolean backingOff;

  @GuardedBy("this")
  private @Nullable EtcdError closeError;

  /** Barriers that last at most {@code timeout}. */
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

  /** Asks for a barrier. The future never completes exceptionally. */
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

  /** A leader came or became ready. */
  public void onLeaderEvent() {
    maybeSend(true);
  }

  /** Called several times a second: ends what is overdue, asks again what failed or is slow. */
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

  /** Fails all that wait and all that come. */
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

  /** Questions that took longer than half a second to be answered, since the start. */
  public long slowReadIndexes() {
    return slow.sum();
  }

  /** Barriers that ended without having passed, since the start. */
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
   * A question is over.
   *
   * @param index null if it failed
   */
  private void onResponse(long requestId, @Nullable Long index) {
    List<Waiter> batch = new ArrayList<>();
    synchronized (this) {
      if (requestId == lastRequestId) {
        requestInFlight = false;
        backingOff = index == null;
      }
      if (index == null) {
        return; // asked again at the next event or tick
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

    /** The first one that leaves after this came. */
    final long requestId;

    final long deadlineNanos;

    Waiter(long requestId, long deadlineNanos) {
      this.requestId = requestId;
      this.deadlineNanos = deadlineNanos;
    }
  }
}
