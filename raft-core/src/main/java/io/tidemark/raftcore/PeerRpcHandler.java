package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.raftcore.lease.Lessor;
import io.tidemark.raftcore.monitor.PeerProber;
import io.tidemark.raftcore.peer.PeerHandler;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.statemachine.command.EntryFormatException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves peer RPCs by delegating each to the responsible component. Only {@link #describe} may
 * block. The peer port is bound only after all components have been constructed.
 */
final class PeerRpcHandler implements PeerHandler {
  /**
   * Bounds the wait for a read barrier. A joining member should see its own addition, but must not
   * hang if quorum is lost.
   */
  private static final long LINEARIZABLE_WAIT_SECONDS = 2;

  /** Any client may call DescribeCluster. Requests beyond this number fail at once. */
  private static final int MAX_PENDING_DESCRIBES = 1024;

  private static final Logger LOG = LoggerFactory.getLogger(PeerRpcHandler.class);

  private final Semaphore describePermits = new Semaphore(MAX_PENDING_DESCRIBES);
  private volatile @Nullable Targets targets;

  /** The components that serve the RPCs. */
  record Targets(
      RatisNode node,
      Lessor lessor,
      MembershipManager membership,
      ReadIndexBatcher readIndexBatcher,
      BackgroundTasks backgroundTasks,
      StatusReporter statusReporter,
      PeerProber prober,
      OnDemandTimer requestTimer,
      Executor completionExecutor) {}

  /**
   * Must be called before the node starts. The node needs this handler first, and the targets need
   * the node.
   */
  void bind(Targets targets) {
    this.targets = targets;
  }

  private Targets targets() {
    return Objects.requireNonNull(targets);
  }

  @Override
  public CompletableFuture<SubmitResult> forward(ByteString entry) {
    try {
      ForwardedEntryValidator.validate(entry);
    } catch (EntryFormatException e) {
      LOG.atWarn()
          .addKeyValue("size", entry.size())
          .addKeyValue("error", e.getMessage())
          .log("rejected an invalid forwarded proposal");
      return CompletableFuture.completedFuture(SubmitResult.REJECTED);
    }
    return targets().node.submit(entry);
  }

  @Override
  public CompletableFuture<Long> readIndex(ReadIndexRequest request) {
    CompletableFuture<Long> index =
        targets().node.readIndexCoordinator().readIndex(request.getPeerId(), request.getTerm());
    if (!index.isDone()) {
      targets().requestTimer.arm(); // the round's heartbeats may have to be repeated
    }
    return index;
  }

  @Override
  public CompletableFuture<long[]> keepAlive(long[] ids) {
    return targets().lessor.renew(ids);
  }

  @Override
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(ByteString entry) {
    return targets().membership.validateAsLeader(entry);
  }

  @Override
  public CompletableFuture<PeerHashKvResponse> hashKv(PeerHashKvRequest request) {
    return targets().backgroundTasks.hashKv(request);
  }

  @Override
  public CompletableFuture<MemberStatus> memberStats() {
    return targets().statusReporter.localStats();
  }

  @Override
  public CompletableFuture<DescribeClusterResponse> describe(DescribeClusterRequest request) {
    if (!describePermits.tryAcquire()) {
      return CompletableFuture.failedFuture(
          new RejectedExecutionException("too many pending DescribeCluster requests"));
    }
    targets().prober.onCall(request);
    // Only half of the permits may wait for a read barrier; the other half is reserved for peer
    // probes.
    CompletableFuture<?> barrier =
        request.getLinearizable() && describePermits.availablePermits() > MAX_PENDING_DESCRIBES / 2
            ? targets().readIndexBatcher.readBarrier()
            : CompletableFuture.completedFuture(null);
    CompletableFuture<DescribeClusterResponse> response =
        barrier
            .copy()
            .completeOnTimeout(null, LINEARIZABLE_WAIT_SECONDS, TimeUnit.SECONDS)
            .thenApplyAsync(
                any ->
                    targets()
                        .membership
                        .describe(
                            request.getMemberId(), targets().prober.isActive(request.getMemberId()))
                        .toBuilder()
                        .setServingMillis(targets().statusReporter.servingMillis())
                        .build(),
                targets().completionExecutor);
    Futures.whenComplete(
        CompletableFuture.allOf(barrier, response), (any, failure) -> describePermits.release());
    return response;
  }

  @Override
  public CompletableFuture<JoinResponse> join(JoinRequest request) {
    return targets().backgroundTasks.join(request);
  }

  @Override
  public boolean rejectsMessagesFrom(long memberId) {
    return targets().membership.rejectsMessagesFrom(memberId);
  }
}
