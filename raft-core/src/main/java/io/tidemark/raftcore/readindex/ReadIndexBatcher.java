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
  private static final long SLOW_NANOS = 500_000_000;

  private final ReadIndexSource source;
  private final AppliedIndexTracker applied;
  private final long timeoutNanos;
  private final Executor completions;
  private final LongSupplier nanoClock;
  private final LongAdder slow = new LongAdder();
  private final LongAdder failed = new LongAdder();

  /** Who has no index yet, in the order they came. */
  @GuardedBy("this")
  private final Deque<Waiter> unanswered = new ArrayDeque<>();

  @GuardedBy("this")
  private final Deque<Waiter> byDeadline = new ArrayDeque<>();

  /** The number of the newest question; they count from 1. */
  @GuardedBy("this")
  private long asked;

  @GuardedBy("this")
  private long askedNanos;

  /** Whether the newest question is out and may still be answered soon. */
  @GuardedBy("this")
  private boolean asking;

  /** The newest question failed: no use asking before something changes. */
  @GuardedBy("this")
  private boolean resting;

  @GuardedBy("this")
  private @Nullable EtcdError closedWith;

  /** Barriers that last at most {@code timeout}. */
  public ReadIndexBatcher(
      ReadIndexSource source, AppliedIndexTracker applied, Duration timeout, Executor completions) {
    this(source, applied, timeout, completions, System::nanoTime);
  }

  ReadIndexBatcher(
      ReadIndexSource source,
      AppliedIndexTracker applied,
      Duration timeout,
      Executor completions,
      LongSupplier nanoClock) {
    this.source = source;
    this.applied = applied;
    this.timeoutNanos = timeout.toNanos();
    this.completions = completions;
    this.nanoClock = nanoClock;
  }

  /** Asks for a barrier. The future never completes exceptionally. */
  public CompletableFuture<ReadBarrierResult> request() {
    long deadlineNanos = nanoClock.getAsLong() + timeoutNanos;
    Waiter waiter;
    synchronized (this) {
      if (closedWith != null) {
        return CompletableFuture.completedFuture(new ReadBarrierResult.Failed(closedWith));
      }
      waiter = new Waiter(asked + 1, deadlineNanos);
      unanswered.add(waiter);
      byDeadline.add(waiter);
    }
    ask(false);
    return waiter.future;
  }

  /** A leader came or became ready. */
  public void onLeaderEvent() {
    ask(true);
  }

  /** Called several times a second: ends what is overdue, asks again what failed or is slow. */
  public void tick() {
    long now = nanoClock.getAsLong();
    List<Waiter> overdue = new ArrayList<>();
    synchronized (this) {
      for (Waiter head = byDeadline.peek();
          head != null && (head.future.isDone() || head.deadlineNanos - now <= 0);
          head = byDeadline.peek()) {
        overdue.add(byDeadline.remove());
      }
      unanswered.removeIf(w -> w.future.isDone() || w.deadlineNanos - now <= 0);
      asking = asking && now - askedNanos <= SLOW_NANOS;
    }
    fail(overdue, EtcdError.TIMEOUT);
    ask(true);
  }

  /** Fails all that wait and all that come. */
  public void close() {
    List<Waiter> all;
    synchronized (this) {
      closedWith = EtcdError.STOPPED;
      all = List.copyOf(byDeadline);
      byDeadline.clear();
      unanswered.clear();
    }
    fail(all, EtcdError.STOPPED);
  }

  /** Questions that took longer than half a second to be answered, since the start. */
  public long slow() {
    return slow.sum();
  }

  /** Barriers that ended without having passed, since the start. */
  public long failed() {
    return failed.sum();
  }

  private void ask(boolean somethingChanged) {
    long begin;
    long question;
    synchronized (this) {
      resting = resting && !somethingChanged;
      if (asking || resting || unanswered.isEmpty()) {
        return;
      }
      begin = nanoClock.getAsLong();
      question = ++asked;
      askedNanos = begin;
      asking = true;
    }
    Futures.whenComplete(
        source.ask(),
        (index, failure) -> {
          if (nanoClock.getAsLong() - begin > SLOW_NANOS) {
            slow.increment();
          }
          onAnswer(question, index);
        });
  }

  /**
   * A question is over.
   *
   * @param index null if it failed
   */
  private void onAnswer(long question, @Nullable Long index) {
    List<Waiter> group = new ArrayList<>();
    synchronized (this) {
      if (question == asked) {
        asking = false;
        resting = index == null;
      }
      if (index == null) {
        return; // asked again at the next event or tick
      }
      for (Waiter head = unanswered.peek();
          head != null && head.question <= question;
          head = unanswered.peek()) {
        group.add(unanswered.remove());
      }
    }
    ReadBarrierResult passed = new ReadBarrierResult.Passed(index);
    applied.whenReached(
        index, () -> completions.execute(() -> group.forEach(w -> w.future.complete(passed))));
    ask(false);
  }

  private void fail(List<Waiter> waiters, EtcdError error) {
    if (!waiters.isEmpty()) {
      failed.add(waiters.stream().filter(w -> !w.future.isDone()).count());
      completions.execute(
          () -> waiters.forEach(w -> w.future.complete(new ReadBarrierResult.Failed(error))));
    }
  }

  private static final class Waiter {
    final CompletableFuture<ReadBarrierResult> future = new CompletableFuture<>();

    /** The first one that leaves after this came. */
    final long question;

    final long deadlineNanos;

    Waiter(long question, long deadlineNanos) {
      this.question = question;
      this.deadlineNanos = deadlineNanos;
    }
  }
}
