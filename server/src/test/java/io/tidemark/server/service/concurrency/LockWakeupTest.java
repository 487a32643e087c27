package io.tidemark.server.service.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.watch.model.WatchStats;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that there is no thundering herd. Uses its own member, because it counts all watch
 * events.
 */
@Timeout(60)
class LockWakeupTest {
  private static final int WAITERS = 10;

  @Test
  void unlockWakesOneWaiter(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      LockGrpc.LockFutureStub locks = LockGrpc.newFutureStub(server.channel);
      LockRequest lock = LockRequest.newBuilder().setName(ByteString.copyFromUtf8("herd")).build();
      LockResponse owner = locks.lock(lock).get();
      List<Future<LockResponse>> waiting = new ArrayList<>();
      while (waiting.size() < WAITERS) {
        waiting.add(locks.lock(lock));
        await(server, stats -> stats.synced() == waiting.size());
      }
      for (Future<LockResponse> next : waiting) {
        locks.unlock(UnlockRequest.newBuilder().setKey(owner.getKey()).build()).get();
        owner = next.get();
      }
      await(server, stats -> stats.watchers() == 0);
      assertEquals(WAITERS, server.member.raft().watchableStore().stats().events());
    }
  }

  private static void await(SingleMemberCluster server, Predicate<WatchStats> state)
      throws InterruptedException {
    while (!state.test(server.member.raft().watchableStore().stats())) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Thread.onSpinWait();
    }
  }
}
