package io.tidemark.member.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.statemachine.cluster.MemberChange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Delays the response to a membership change until the Raft configuration reflects it. An operator
 * may stop a removed member as soon as the response arrives, and that must not cost the cluster its
 * quorum.
 *
 * <p>Waiters are evaluated on the timer thread, which also starts configuration changes. They
 * therefore always see a change in progress, which may have been computed before the removal and
 * still add the removed member. Holds at most one waiter per pending request.
 */
final class ConfChangeWaiter {
  private final ReplicationGroup group;
  private final BooleanSupplier selfRemoved;
  private final long self;
  private final BooleanSupplier changeInProgress;
  private final Runnable requestTick;
  private final Executor timer;
  private final Executor completions;

  @GuardedBy("this")
  private final List<Waiter> waiters = new ArrayList<>();

  private record Waiter(
      MemberChange change, long deadlineNanos, CompletableFuture<Boolean> future) {}

  /**
   * Creates an instance with no waiters.
   *
   * @param changeInProgress whether this member is currently changing the configuration
   * @param selfRemoved whether this member has left the configuration
   * @param requestTick arranges for a call of {@link #tick} within a fraction of a second
   * @param timer the thread that calls {@link #tick}
   * @param completions completes the futures
   */
  ConfChangeWaiter(
      long self,
      ReplicationGroup group,
      BooleanSupplier changeInProgress,
      BooleanSupplier selfRemoved,
      Runnable requestTick,
      Executor timer,
      Executor completions) {
    this.self = self;
    this.group = group;
    this.changeInProgress = changeInProgress;
    this.selfRemoved = selfRemoved;
    this.requestTick = requestTick;
    this.timer = timer;
    this.completions = completions;
  }

  /**
   * Returns a future that completes with true once the change is in effect, or with false at the
   * deadline.
   */
  CompletableFuture<Boolean> await(MemberChange change, long deadlineNanos) {
    if (change instanceof MemberChange.Add || change instanceof MemberChange.Update) {
      // A new member joins Raft only once it runs, and peer URLs change when the entry is applied.
      return CompletableFuture.completedFuture(true);
    }
    Waiter waiter = new Waiter(change, deadlineNanos, new CompletableFuture<>());
    synchronized (this) {
      waiters.add(waiter);
    }
    timer.execute(this::tick);
    return waiter.future();
  }

  /**
   * Completes the waiters whose change is in effect or whose deadline has passed. Called on the
   * timer thread.
   */
  void tick() {
    List<Waiter> all;
    synchronized (this) {
      all = List.copyOf(waiters);
    }
    long now = System.nanoTime();
    for (Waiter waiter : all) {
      boolean committed = isInEffect(waiter.change());
      if (committed || now - waiter.deadlineNanos() > 0) {
        complete(waiter, committed);
      } else {
        requestTick.run();
      }
    }
  }

  /** Completes all waiters immediately. */
  void close() {
    List<Waiter> all;
    synchronized (this) {
      all = List.copyOf(waiters);
    }
    all.forEach(waiter -> complete(waiter, isInEffect(waiter.change())));
  }

  private void complete(Waiter waiter, boolean committed) {
    synchronized (this) {
      waiters.remove(waiter);
    }
    completions.execute(() -> waiter.future().complete(committed));
  }

  private boolean isInEffect(MemberChange change) {
    ConfState confState = group.confState();
    if (change instanceof MemberChange.Remove remove) {
      boolean removed =
          confState.isStable()
              && !confState.contains(remove.id())
              && !changeInProgress.getAsBoolean();
      return removed || (remove.id() == self && selfRemoved.getAsBoolean());
    }
    return change instanceof MemberChange.Promote promote
        && confState.isStable()
        && confState.voters().contains(promote.id());
  }
}
