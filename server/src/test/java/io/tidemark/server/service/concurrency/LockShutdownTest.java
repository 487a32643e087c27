package io.tidemark.server.service.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that a stopping member deletes the keys of its waiters, but not the lock owner's key.
 */
@Timeout(60)
final class LockShutdownTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("q");

  private static void assertStopped(Future<?> call) {
    Status status =
        Status.fromThrowable(
            assertThrows(ExecutionException.class, () -> call.get(10, TimeUnit.SECONDS)));
    assertEquals(EtcdError.STOPPED.message(), status.getDescription(), status::toString);
  }

  @Test
  void shutdownRemovesWaiterKeysAndKeepsOwnerKey(@TempDir Path data) throws Exception {
    MemberConfig config = SingleMemberCluster.config(data, List.of());
    ByteString held;
    try (SingleMemberCluster server = SingleMemberCluster.start(config)) {
      LockGrpc.LockFutureStub locks = LockGrpc.newFutureStub(server.channel);
      LockRequest lock = LockRequest.newBuilder().setName(NAME).build();
      held = locks.lock(lock).get(10, TimeUnit.SECONDS).getKey();
      Future<?> second = locks.lock(lock);
      Future<?> third =
          ElectionGrpc.newFutureStub(server.channel)
              .campaign(CampaignRequest.newBuilder().setName(NAME).build());
      while (server.member.raft().watchableStore().stats().watchers() < 2) {
        Thread.onSpinWait();
      }
      server.member.close();
      assertStopped(second);
      assertStopped(third);
    }
    try (SingleMemberCluster again = SingleMemberCluster.start(config)) {
      RangeRequest all =
          RangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("q/"))
              .setRangeEnd(ByteString.copyFromUtf8("q0"))
              .build();
      assertEquals(
          List.of(held),
          KVGrpc.newBlockingStub(again.channel).range(all).getKvsList().stream()
              .map(KeyValue::getKey)
              .toList());
    }
  }
}
