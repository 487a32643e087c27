package io.tidemark.member;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.maintenance.LeaderPlacementDriver;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.read.LinearizableReads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Serves the peer RPC {@code DescribeCluster}. Called on gRPC threads. */
final class DescribeClusterHandler {
  /**
   * Bounds the wait for a read barrier. A joining member should see its own addition, but must not
   * hang if quorum is lost.
   */
  private static final long LINEARIZABLE_WAIT_SECONDS = 2;

  /** Any client may call DescribeCluster. Requests beyond this number fail at once. */
  private static final int MAX_PENDING_DESCRIBES = 1024;

  private final Semaphore describePermits = new Semaphore(MAX_PENDING_DESCRIBES);
  private final MembershipManager membership;
  private final LinearizableReads reads;
  private final StatusReporter statusReporter;
  private final PeerProber prober;
  private final LeaderPlacementDriver leaderPlacement;
  private final Executor completionExecutor;

  DescribeClusterHandler(
      MembershipManager membership,
      LinearizableReads reads,
      StatusReporter statusReporter,
      PeerProber prober,
      LeaderPlacementDriver leaderPlacement,
      Executor completionExecutor) {
    this.membership = membership;
    this.reads = reads;
    this.statusReporter = statusReporter;
    this.prober = prober;
    this.leaderPlacement = leaderPlacement;
    this.completionExecutor = completionExecutor;
  }

  CompletableFuture<DescribeClusterResponse> describe(DescribeClusterRequest request) {
    if (!describePermits.tryAcquire()) {
      return CompletableFuture.failedFuture(
          new RejectedExecutionException("too many pending DescribeCluster requests"));
    }
    prober.onCall(request);
    long memberId = request.getMemberId(); // the request may be large, so the wait must not hold it
    // Only half of the permits may wait for a read barrier; the other half is reserved for peer
    // probes.
    CompletableFuture<?> barrier =
        request.getLinearizable() && describePermits.availablePermits() > MAX_PENDING_DESCRIBES / 2
            ? reads.readBarrier()
            : CompletableFuture.completedFuture(null);
    CompletableFuture<DescribeClusterResponse> response =
        barrier
            .copy()
            .completeOnTimeout(null, LINEARIZABLE_WAIT_SECONDS, TimeUnit.SECONDS)
            .thenApplyAsync(
                any ->
                    membership.describe(memberId, prober.isActive(memberId)).toBuilder()
                        .setServingMillis(statusReporter.servingMillis())
                        .mergeFrom(statusReporter.describeMemory())
                        .mergeFrom(leaderPlacement.describe())
                        .build(),
                completionExecutor);
    Futures.whenComplete(
        CompletableFuture.allOf(barrier, response), (any, failure) -> describePermits.release());
    return response;
  }
}
