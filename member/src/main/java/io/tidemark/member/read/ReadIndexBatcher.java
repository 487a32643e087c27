package io.tidemark.member.read;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.concurrent.LeaderRequestBatcher;
import io.tidemark.member.concurrent.LeaderRequestBatcher.Waiter;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Batches a member's linearizable reads into ReadIndex requests, like etcd's {@code
 * linearizableReadLoop}. All waiting reads share the next request and then wait until this member
 * has applied the returned index.
 *
 * <p>A read may use the response to any request that was sent after the read arrived. One request
 * is in flight at a time, unless its response takes more than 500 ms or the leader changes.
 * Thread-safe; never blocks.
 */
public final class ReadIndexBatcher
    extends LeaderRequestBatcher<ReadBarrierResult, Waiter<ReadBarrierResult>>
    implements LinearizableReads {
  /**
   * Another request is sent after this long without a response, like etcd's {@code
   * readIndexRetryTime}.
   */
  private static final long RETRY_TIMEOUT_NANOS = 500_000_000;

  /**
   * The response may arrive on a peer event loop. Passing on this many reads takes about as long as
   * waking another thread for them, but that loop has no time for any number.
   */
  static final int MAX_INLINE_READS = 32;

  private final Supplier<CompletableFuture<Long>> source;
  private final AppliedIndexTracker appliedIndex;
  private final LongAdder slow = new LongAdder();

  /**
   * Creates a batcher whose reads fail if they have waited for {@code timeout}.
   *
   * @param source sends one ReadIndex request to the leader; its future fails if no leader can
   *     serve it now
   */
  public ReadIndexBatcher(
      Supplier<CompletableFuture<Long>> source,
      AppliedIndexTracker appliedIndex,
      Duration timeout,
      MemoryBudget.Heap heap,
      Runnable requestTick,
      Executor completionExecutor) {
    this(source, appliedIndex, timeout, heap, requestTick, completionExecutor, System::nanoTime);
  }

  ReadIndexBatcher(
      Supplier<CompletableFuture<Long>> source,
      AppliedIndexTracker appliedIndex,
      Duration timeout,
      MemoryBudget.Heap heap,
      Runnable requestTick,
      Executor completionExecutor,
      LongSupplier nanoClock) {
    super(limits(heap), timeout, requestTick, completionExecutor, nanoClock);
    this.source = source;
    this.appliedIndex = appliedIndex;
  }

  /** Batches are unbounded, because one ReadIndex request serves any number of reads. */
  private static Limits limits(MemoryBudget.Heap heap) {
    return new Limits(
        /* maxWaiters= */ heap.leaderRequests(),
        /* maxBatch= */ Integer.MAX_VALUE,
        /* minPipelinedBatch= */ 1,
        /* maxInFlight= */ 1,
        RETRY_TIMEOUT_NANOS);
  }

  @Override
  public CompletableFuture<ReadBarrierResult> readBarrier() {
    return readBarrier(1);
  }

  @Override
  public CompletableFuture<ReadBarrierResult> readBarrier(int reads) {
    return submit(new Waiter<>(), reads);
  }

  /** Returns the number of ReadIndex requests since startup that took more than 500 ms. */
  public long slowReadIndexes() {
    return slow.sum();
  }

  /**
   * Returns the number of linearizable reads since startup that timed out or were still waiting at
   * shutdown.
   */
  public long failedReads() {
    return failedOperations();
  }

  @Override
  protected CompletableFuture<?> send(List<Waiter<ReadBarrierResult>> reads) {
    long startNanos = nanoClock.getAsLong();
    return source
        .get()
        .whenComplete((index, failure) -> {
          if (nanoClock.getAsLong() - startNanos > RETRY_TIMEOUT_NANOS) {
            slow.increment();
          }
          if (failure == null) {
            passWhenApplied(reads, index);
          }
        });
  }

  private void passWhenApplied(List<Waiter<ReadBarrierResult>> reads, long index) {
    ReadBarrierResult passed = new ReadBarrierResult.Passed(index);
    int operations = reads.stream().mapToInt(Waiter::operations).sum();
    Executor executor = operations <= MAX_INLINE_READS ? Runnable::run : completionExecutor;
    Runnable pass = () -> executor.execute(() -> reads.forEach(read -> read.complete(passed)));
    appliedIndex.whenReached(index, pass, timeoutNanos);
  }

  @Override
  protected ReadBarrierResult failure(EtcdError error) {
    return new ReadBarrierResult.Failed(error);
  }
}
