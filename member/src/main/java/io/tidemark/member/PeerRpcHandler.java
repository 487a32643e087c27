package io.tidemark.member;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.api.peerpb.ValidateMemberChangeRequest;
import io.tidemark.api.peerpb.ValidateMemberChangeResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.lease.Lessor;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.monitor.PeerProber;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.peer.MemberRpc;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.PeerServices;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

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
  private final LinearizableReads reads;
  private final BackgroundTasks backgroundTasks;
  private final StatusReporter statusReporter;
  private final PeerProber prober;
  private final Executor completionExecutor;

  PeerRpcHandler(
      Lessor lessor,
      MembershipManager membership,
      LinearizableReads reads,
      BackgroundTasks backgroundTasks,
      StatusReporter statusReporter,
      PeerProber prober,
      Executor completionExecutor) {
    this.lessor = lessor;
    this.membership = membership;
    this.reads = reads;
    this.backgroundTasks = backgroundTasks;
    this.statusReporter = statusReporter;
    this.prober = prober;
    this.completionExecutor = completionExecutor;
  }

  /** Pairs each method with its handler. A leader method that fails returns an empty response. */
  PeerServices services(MemberRpc rpc) {
    return new PeerServices(
        List.of(
            new PeerHandler<>(rpc.leaseRenew, this::leaseRenew),
            new PeerHandler<>(rpc.validateMemberChange, this::validateMemberChange)),
        List.of(
            new PeerHandler<>(rpc.hashKv, backgroundTasks::hashKv),
            new PeerHandler<>(rpc.status, statusReporter::localStats)),
        List.of(DiscoveryRpc.service(this::describe, backgroundTasks::join)),
        membership::rejectsMessagesFrom);
  }

  private CompletableFuture<LeaseRenewResponse> leaseRenew(LeaseRenewRequest request) {
    return lessor
        .renew(IntStream.range(0, request.getIdsCount()).mapToLong(request::getIds).toArray())
        .thenApply(
            ttls -> {
              LeaseRenewResponse.Builder response = LeaseRenewResponse.newBuilder();
              Arrays.stream(ttls).forEach(response::addTtls);
              return response.build();
            })
        .exceptionally(failure -> LeaseRenewResponse.getDefaultInstance());
  }

  private CompletableFuture<ValidateMemberChangeResponse> validateMemberChange(
      ValidateMemberChangeRequest request) {
    return membership
        .validateAsLeader(request.getEntry())
        .thenApply(error -> error.map(EtcdError::id).orElse(0))
        .thenApply(id -> ValidateMemberChangeResponse.newBuilder().setErrorId(id).build())
        .exceptionally(failure -> ValidateMemberChangeResponse.getDefaultInstance());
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
