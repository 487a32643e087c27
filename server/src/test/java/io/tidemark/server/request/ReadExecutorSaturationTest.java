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
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.server.service.maintenance.HashRpcHandler;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What goes on, however much the member has to read. */
@Timeout(60)
public final class ReadExecutorSaturationTest {
  @TempDir Path data;

  private static LockRequest lock(long lease) {
    return LockRequest.newBuilder().setName(ByteString.copyFromUtf8("q")).setLease(lease).build();
  }

  @Test
  void aWaiterThatIsWokenMeanwhileGetsTheLock() throws Exception {
    CountDownLatch goesOn = new CountDownLatch(1);
    try (SingleMemberCluster lone = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(lone.member)) {
      services.serveQueues();
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(lone.channel);
      for (long lease = 1; lease <= 2; lease++) {
        var granted =
            LeaseGrpc.newBlockingStub(lone.channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
      }
      var owner = LockGrpc.newBlockingStub(lone.channel).lock(lock(1));
      FakeServerCall waiter = services.call(LockGrpc.getLockMethod(), lock(2));
      await(() -> lone.member.raft().watchableStore().stats().watchers() > 0);
      fill(services.lanes.scans(), goesOn);
      long deleted =
          kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(owner.getKey()).build())
              .getHeader()
              .getRevision();
      await(() -> lone.member.raft().status().dispatchedRevision() >= deleted);
      goesOn.countDown();
      assertEquals(Status.OK, waiter.closed.get());
      assertEquals(
          "q/2", LockResponse.parseFrom(waiter.messages.remove().joined()).getKey().toStringUtf8());
    }
  }

  @Test
  void hashesNeedNoneOfTheThreadsForReads() throws Exception {
    CountDownLatch goesOn = new CountDownLatch(1);
    try (SingleMemberCluster lone = SingleMemberCluster.start(data);
        ServiceFixture services = new ServiceFixture(lone.member);
        HashRpcHandler hashes =
            new HashRpcHandler(
                "direct",
                services.guard,
                services.reads(services.lanes.scans()),
                services.headers,
                new MetricRegistry())) {
      hashes.register(services.methods);
      fill(services.lanes.scans(), goesOn);
      fill(services.lanes.quick(), goesOn);
      FakeServerCall hash =
          services.call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance());
      assertEquals(Status.OK, hash.closed.get());
      goesOn.countDown();
    }
  }

  /** Takes every thread and every place in the queue. */
  public static void fill(Executor lane, CountDownLatch goesOn) {
    assertThrows(
        RejectedExecutionException.class,
        () -> {
          while (true) {
            lane.execute(() -> await(goesOn));
          }
        });
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Thread.onSpinWait();
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }
}
