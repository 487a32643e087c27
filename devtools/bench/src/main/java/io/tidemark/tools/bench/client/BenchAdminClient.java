package io.tidemark.tools.bench.client;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractBlockingStub;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Sends administrative RPCs to one member, each on a new connection. Every method blocks until the
 * RPC completes or times out, and throws {@link BenchException} on failure.
 */
public final class BenchAdminClient {
  /** The key that {@link #read} requests. It does not need to exist. */
  private static final ByteString PROBE_KEY = ByteString.copyFromUtf8("k");

  private static final Duration ADMIN_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration COMPACTION_TIMEOUT = Duration.ofMinutes(20);
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(500);

  private BenchAdminClient() {}

  /** Performs one linearizable read. */
  @CanIgnoreReturnValue
  public static RangeResponse read(BenchEndpoint benchEndpoint, Duration timeout) {
    RangeRequest request = RangeRequest.newBuilder().setKey(PROBE_KEY).build();
    return invoke(benchEndpoint, timeout, KVGrpc::newBlockingStub, stub -> stub.range(request));
  }

  public static StatusResponse status(BenchEndpoint benchEndpoint, Duration timeout) {
    StatusRequest request = StatusRequest.getDefaultInstance();
    return invoke(
        benchEndpoint, timeout, MaintenanceGrpc::newBlockingStub, stub -> stub.status(request));
  }

  /** Compacts to the current revision and waits for the physical compaction on this member. */
  public static void compact(BenchEndpoint benchEndpoint) {
    long revision = read(benchEndpoint, ADMIN_TIMEOUT).getHeader().getRevision();
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    invoke(
        benchEndpoint, COMPACTION_TIMEOUT, KVGrpc::newBlockingStub, stub -> stub.compact(request));
  }

  /** Transfers leadership to the given member. */
  public static void moveLeader(BenchEndpoint leader, long memberId) {
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(memberId).build();
    invoke(
        leader, ADMIN_TIMEOUT, MaintenanceGrpc::newBlockingStub, stub -> stub.moveLeader(request));
  }

  public static void removeMember(BenchEndpoint benchEndpoint, long memberId) {
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(memberId).build();
    reconfigure(benchEndpoint, stub -> stub.memberRemove(request));
  }

  /** Adds a member, and returns its ID. */
  @CanIgnoreReturnValue
  public static long addMember(BenchEndpoint benchEndpoint, String peerUrl, boolean learner) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(learner).build();
    return reconfigure(benchEndpoint, stub -> stub.memberAdd(request)).getMember().getID();
  }

  /**
   * Runs a membership change, retrying while the cluster reports itself unhealthy, as it does for a
   * few seconds after a member starts.
   */
  @CanIgnoreReturnValue
  private static <R> R reconfigure(
      BenchEndpoint benchEndpoint, Function<ClusterGrpc.ClusterBlockingStub, R> call) {
    long deadline = System.nanoTime() + ADMIN_TIMEOUT.toNanos();
    while (true) {
      try {
        return invoke(benchEndpoint, ADMIN_TIMEOUT, ClusterGrpc::newBlockingStub, call);
      } catch (BenchException e) {
        String error = Status.fromThrowable(e).getDescription();
        if (!EtcdError.UNHEALTHY.message().equals(error) || System.nanoTime() - deadline > 0) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
      }
    }
  }

  @CanIgnoreReturnValue
  private static <S extends AbstractBlockingStub<S>, R> R invoke(
      BenchEndpoint benchEndpoint,
      Duration timeout,
      Function<Channel, S> stubFactory,
      Function<S, R> call) {
    try (BenchChannelPool benchChannelPool =
        new BenchChannelPool(new BenchTarget(List.of(benchEndpoint), 1, 1))) {
      return call.apply(
          stubFactory.apply(benchChannelPool.channel(0, 0)).withDeadlineAfter(timeout));
    } catch (StatusRuntimeException e) {
      throw new BenchException(benchEndpoint + ": " + ClientLoops.formatStatus(e.getStatus()), e);
    }
  }
}
