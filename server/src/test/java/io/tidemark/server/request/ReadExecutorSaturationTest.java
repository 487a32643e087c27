package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.server.service.maintenance.HashRpcHandler;
import io.tidemark.server.testing.Conditions;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the operations that must make progress while the read executors are saturated. */
@Timeout(60)
@Tag("slow")
public final class ReadExecutorSaturationTest {
  @TempDir Path data;

  private static LockRequest lock(long lease) {
    return LockRequest.newBuilder().setName(ByteString.copyFromUtf8("q")).setLease(lease).build();
  }

  @Test
  void waiterAcquiresLockWhileReadExecutorIsSaturated() throws Exception {
    CountDownLatch unblock = new CountDownLatch(1);
    try (SingleMemberCluster server = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(server.member)) {
      services.registerLockAndElectionServices();
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
      for (long lease = 1; lease <= 2; lease++) {
        var granted =
            LeaseGrpc.newBlockingStub(server.channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
      }
      var owner = LockGrpc.newBlockingStub(server.channel).lock(lock(1));
      FakeServerCall waiter = services.call(LockGrpc.getLockMethod(), lock(2));
      Conditions.await(() -> server.member.raft().watchableStore().stats().watchers() > 0);
      saturate(services.readExecutors.scans(), unblock);
      long deleted =
          kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(owner.getKey()).build())
              .getHeader()
              .getRevision();
      Conditions.await(
          () -> server.member.raft().statusReporter().status().dispatchedRevision() >= deleted);
      unblock.countDown();
      assertEquals(Status.OK, waiter.closed.get());
      assertEquals("q/2", LockResponse.parseFrom(waiter.messages.remove()).getKey().toStringUtf8());
    }
  }

  @Test
  void hashKvDoesNotUseReadExecutors() throws Exception {
    CountDownLatch unblock = new CountDownLatch(1);
    try (SingleMemberCluster server = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(server.member);
        HashRpcHandler hashRpcHandler =
            new HashRpcHandler(services.newContext(), "direct", new MetricRegistry())) {
      hashRpcHandler.register(services.methodRegistry);
      saturate(services.readExecutors.scans(), unblock);
      saturate(services.readExecutors.shortReads(), unblock);
      FakeServerCall hash =
          services.call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance());
      assertEquals(Status.OK, hash.closed.get());
      unblock.countDown();
    }
  }

  @Test
  void burstOfReadsWaitsForASaturatedExecutor() throws Exception {
    CountDownLatch unblock = new CountDownLatch(1);
    try (SingleMemberCluster server = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(server.member)) {
      Executor executor = services.readExecutors.shortReads();
      ReadHandler reads = services.newReadHandler(executor);
      services.methodRegistry.add(
          KVGrpc.getRangeMethod(),
          (request, responder) ->
              reads.readKey(
                  true,
                  executor,
                  RequiredPermission.NONE,
                  responder,
                  view -> request.toByteString()));
      saturate(executor, unblock);
      List<FakeServerCall> calls = new ArrayList<>();
      for (int i = 0; i < 10_000; i++) {
        calls.add(services.call(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()));
      }
      unblock.countDown();
      for (FakeServerCall call : calls) {
        assertEquals(Status.OK, call.closed.get());
      }
    }
  }

  /** Occupies every thread and queue slot of the executor until {@code unblock} is released. */
  public static void saturate(Executor executor, CountDownLatch unblock) {
    assertThrows(
        RejectedExecutionException.class,
        () -> {
          while (true) {
            executor.execute(() -> await(unblock));
          }
        });
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }
}
