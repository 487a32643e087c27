package io.tidemark.member.lease;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.concurrent.LeaderRequestBatcher;
import io.tidemark.raftcore.readindex.NotLeaderException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Batches a member's keep-alives, or its requests for the remaining time of leases, into requests
 * to the leader. A lease for which the leader awaits a log entry is sent again, so that it does not
 * hold up the others.
 *
 * <p>Tracks one lease per 4 KiB of heap and rejects more with "too many requests". Thread-safe;
 * never blocks.
 */
public final class LeaseRequestBatcher
    extends LeaderRequestBatcher<LeaseResult, LeaseRequestBatcher.PendingLease> {
  private final Function<LeaseRenewRequest.Builder, CompletableFuture<LeaseRenewResponse>> leader;
  private final BooleanSupplier hasLeader;

  /**
   * Creates a batcher whose requests fail after {@code timeout}.
   *
   * @param leader sends a request once to {@link Lessor#renew}, in process or by peer RPC
   */
  LeaseRequestBatcher(
      Function<LeaseRenewRequest.Builder, CompletableFuture<LeaseRenewResponse>> leader,
      BooleanSupplier hasLeader,
      Duration timeout,
      MemoryBudget.Heap heap,
      Runnable requestTick,
      Executor completionExecutor) {
    super(limits(heap), timeout, requestTick, completionExecutor, System::nanoTime);
    this.leader = leader;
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

  /** Sends a lease to the leader. The future never completes exceptionally. */
  public CompletableFuture<LeaseResult> request(long id) {
    return submit(new PendingLease(id), 1);
  }

  @Override
  protected CompletableFuture<?> send(List<PendingLease> leases) {
    LeaseRenewRequest.Builder request = LeaseRenewRequest.newBuilder();
    leases.forEach(lease -> request.addIds(lease.id));
    return leader.apply(request).thenAccept(response -> complete(leases, response));
  }

  private void complete(List<PendingLease> leases, LeaseRenewResponse response) {
    if (response.getTtlMillisCount() != leases.size()) {
      throw new CompletionException(new NotLeaderException());
    }
    completionExecutor.execute(() -> {
      for (int i = 0; i < leases.size(); i++) {
        PendingLease lease = leases.get(i);
        long millis = response.getTtlMillis(i);
        lease.readIndex = Math.min(lease.readIndex, response.getReadIndex());
        // Another member may have applied a grant before the leader did.
        if (millis > 0 || (millis == 0 && response.getAppliedIndex() >= lease.readIndex)) {
          lease.complete(new LeaseResult.Ttl(millis));
        } else {
          postpone(lease);
        }
      }
    });
  }

  @Override
  protected LeaseResult failure(EtcdError error) {
    return new LeaseResult.Failed(error);
  }

  @Override
  protected EtcdError timeoutError() {
    return hasLeader.getAsBoolean() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER;
  }

  static final class PendingLease extends LeaderRequestBatcher.Waiter<LeaseResult> {
    private final long id;

    /** That of the first response. Confined to the completion executor. */
    private long readIndex = Long.MAX_VALUE;

    PendingLease(long id) {
      this.id = id;
    }
  }
}
