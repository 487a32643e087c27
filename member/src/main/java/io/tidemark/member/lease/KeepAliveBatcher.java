package io.tidemark.member.lease;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.concurrent.LeaderRequestBatcher;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Batches a member's lease keep-alives into renewal requests to the leader.
 *
 * <p>A small batch waits until no request is in flight. A large batch is pipelined, because the
 * leader puts many requests into one log entry and a request that misses it must wait for the next.
 *
 * <p>Tracks one keep-alive per 4 KiB of heap and rejects more with "too many requests".
 * Thread-safe; never blocks.
 */
public final class KeepAliveBatcher
    extends LeaderRequestBatcher<KeepAliveResult, KeepAliveBatcher.KeepAlive> {
  private final Function<long[], CompletableFuture<long[]>> renew;
  private final BooleanSupplier hasLeader;

  /**
   * Creates a batcher whose keep-alives fail after {@code timeout}.
   *
   * @param renew sends lease IDs once to the leader's {@link Lessor#renew}, in process or by peer
   *     RPC
   */
  public KeepAliveBatcher(
      Function<long[], CompletableFuture<long[]>> renew,
      BooleanSupplier hasLeader,
      Duration timeout,
      MemoryBudget.Heap heap,
      Runnable requestTick,
      Executor completionExecutor) {
    super(limits(heap), timeout, requestTick, completionExecutor, System::nanoTime);
    this.renew = renew;
    this.hasLeader = hasLeader;
  }

  /** A slow request is not resent; the transport fails it after its own timeout. */
  private static Limits limits(MemoryBudget.Heap heap) {
    return new Limits(
        /* maxWaiters= */ 2 * heap.leaderRequests(),
        /* maxBatch= */ 2048,
        /* minPipelinedBatch= */ 64,
        /* maxInFlight= */ 32,
        /* resendNanos= */ Long.MAX_VALUE);
  }

  /** Renews a lease. The future never completes exceptionally. */
  public CompletableFuture<KeepAliveResult> keepAlive(long id) {
    return submit(new KeepAlive(id), 1);
  }

  @Override
  protected CompletableFuture<?> send(List<KeepAlive> keepAlives) {
    return renew
        .apply(keepAlives.stream().mapToLong(keepAlive -> keepAlive.id).toArray())
        .thenAccept(ttls -> complete(keepAlives, ttls));
  }

  private void complete(List<KeepAlive> keepAlives, long[] ttls) {
    if (ttls.length != keepAlives.size()) {
      throw new CompletionException(new LeaseRenewalException());
    }
    completionExecutor.execute(
        () -> {
          for (int i = 0; i < ttls.length; i++) {
            keepAlives.get(i).complete(new KeepAliveResult.Renewed(ttls[i]));
          }
        });
  }

  @Override
  protected KeepAliveResult failure(EtcdError error) {
    return new KeepAliveResult.Failed(error);
  }

  @Override
  protected EtcdError timeoutError() {
    return hasLeader.getAsBoolean() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER;
  }

  static final class KeepAlive extends LeaderRequestBatcher.Waiter<KeepAliveResult> {
    private final long id;

    KeepAlive(long id) {
      this.id = id;
    }
  }
}
