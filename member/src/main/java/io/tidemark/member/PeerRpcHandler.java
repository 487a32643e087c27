package io.tidemark.member;

import io.tidemark.api.peerpb.ChangeMembersRequest;
import io.tidemark.api.peerpb.ChangeMembersResponse;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.lease.Lessor;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.MemberChangeProposer;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.PeerServices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Serves peer RPCs by delegating each to the responsible component. Called on gRPC threads. */
final class PeerRpcHandler {
  /**
   * Bounds the wait for a read barrier. A joining member should see its own addition, but must not
   * hang if quorum is lost.
   */
  private static final long LINEARIZABLE_WAIT_SECONDS = 2;

  /** Any client may call DescribeCluster. Requests beyond this number fail at once. */
  private static final int MAX_PENDING_DESCRIBES = 1024;

  private final Semaphore describePermits = new Semaphore(MAX_PENDING_DESCRIBES);
  private final Lessor lessor;
  private final MembershipManager membership;
  private final MemberChangeProposer memberChanges;
  private final LinearizableReads reads;
  private final BackgroundTasks backgroundTasks;
  private final StatusReporter statusReporter;
  private final PeerProber prober;
  private final Executor completionExecutor;

  PeerRpcHandler(
      Lessor lessor,
      MembershipManager membership,
      MemberChangeProposer memberChanges,
      LinearizableReads reads,
      BackgroundTasks backgroundTasks,
      StatusReporter statusReporter,
      PeerProber prober,
      Executor completionExecutor) {
    this.lessor = lessor;
    this.membership = membership;
    this.memberChanges = memberChanges;
    this.reads = reads;
    this.backgroundTasks = backgroundTasks;
    this.statusReporter = statusReporter;
    this.prober = prober;
    this.completionExecutor = completionExecutor;
  }

  /** Pairs each method with its handler. */
  PeerServices services(MemberRpc rpc) {
    return new PeerServices(
        List.of(
            new PeerHandler<>(rpc.leaseRenew, lessor::renew),
            new PeerHandler<>(rpc.changeMembers, this::changeMembers)),
        List.of(
            new PeerHandler<>(rpc.hashKv, backgroundTasks::hashKv),
            new PeerHandler<>(rpc.status, statusReporter::localStats)),
        List.of(DiscoveryRpc.service(this::describe, backgroundTasks::join)),
        membership::hasRemoved);
  }

  private CompletableFuture<ChangeMembersResponse> changeMembers(ChangeMembersRequest request) {
    return memberChanges
        .onRequest(request)
        .exceptionally(failure -> ChangeMembersResponse.newBuilder().setUnknown(true).build());
  }

  private CompletableFuture<DescribeClusterResponse> describe(DescribeClusterRequest request) {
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
                        .build(),
                completionExecutor);
    Futures.whenComplete(
        CompletableFuture.allOf(barrier, response), (any, failure) -> describePermits.release());
    return response;
  }
}
