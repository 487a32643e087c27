package io.tidemark.ctl.bench.client;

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
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Single calls to one member, on a connection of their own. Each blocks up to its deadline.
 * Failure: {@link BenchException}.
 */
public final class BenchAdminClient {
  /** Whether it exists doesn't matter. */
  private static final ByteString ANY_KEY = ByteString.copyFromUtf8("k");

  private static final Duration OF_AN_OPERATOR = Duration.ofMinutes(2);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);

  private BenchAdminClient() {}

  /** One linearizable read. */
  @CanIgnoreReturnValue
  public static RangeResponse read(BenchEndpoint endpoint, Duration deadline) {
    RangeRequest request = RangeRequest.newBuilder().setKey(ANY_KEY).build();
    return ask(endpoint, deadline, KVGrpc::newBlockingStub, stub -> stub.range(request));
  }

  /** Gives up all history and waits until the member has deleted it. */
  public static void compact(BenchEndpoint endpoint) {
    long revision = read(endpoint, OF_AN_OPERATOR).getHeader().getRevision();
    CompactionRequest request =
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    ask(endpoint, OF_AN_OPERATOR, KVGrpc::newBlockingStub, stub -> stub.compact(request));
  }

  /** Has the leader hand over to another member. */
  public static void moveLeader(BenchEndpoint leader, long memberId) {
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(memberId).build();
    ask(leader, OF_AN_OPERATOR, MaintenanceGrpc::newBlockingStub, stub -> stub.moveLeader(request));
  }

  public static void removeMember(BenchEndpoint endpoint, long memberId) {
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(memberId).build();
    reconfigure(endpoint, stub -> stub.memberRemove(request));
  }

  public static void addMember(BenchEndpoint endpoint, String peerUrl) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addAllPeerURLs(List.of(peerUrl)).build();
    reconfigure(endpoint, stub -> stub.memberAdd(request));
  }

  /** Retries while the cluster is unhealthy, as it is for some seconds after a member's start. */
  private static void reconfigure(
      BenchEndpoint endpoint, Function<ClusterGrpc.ClusterBlockingStub, ?> call) {
    long deadline = System.nanoTime() + OF_AN_OPERATOR.toNanos();
    while (true) {
      try {
        ask(endpoint, OF_AN_OPERATOR, ClusterGrpc::newBlockingStub, call);
        return;
      } catch (BenchException e) {
        String error = Status.fromThrowable(e).getDescription();
        if (!EtcdError.UNHEALTHY.message().equals(error) || System.nanoTime() - deadline > 0) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_PAUSE.toNanos());
      }
    }
  }

  @CanIgnoreReturnValue
  static <S extends AbstractBlockingStub<S>, R> R ask(
      BenchEndpoint endpoint,
      Duration deadline,
      Function<Channel, S> service,
      Function<S, R> call) {
    try (BenchChannelPool connections =
        new BenchChannelPool(new BenchTarget(List.of(endpoint), 1, 1))) {
      return call.apply(service.apply(connections.channel(0, 0)).withDeadlineAfter(deadline));
    } catch (StatusRuntimeException e) {
      throw new BenchException(endpoint + ": " + ClientLoops.textOf(e.getStatus()), e);
    }
  }
}
