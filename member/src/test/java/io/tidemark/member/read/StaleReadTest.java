package io.tidemark.member.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.member.testing.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a partitioned leader serves no linearizable read until the partition heals. */
@Tag("slow")
class StaleReadTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void partitionedLeaderServesNoLinearizableRead(boolean underWrites) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int oldLeader = cluster.awaitLeader(-1);
      cluster.putSync(oldLeader, "k", "v1");
      assertEquals("v1", cluster.read(oldLeader, "k"));
      cluster.isolate(oldLeader);
      List<CompletableFuture<ReadBarrierResult>> barriers = new ArrayList<>();
      for (int n = 0; n < 20; n++) {
        barriers.add(cluster.member(oldLeader).reads().readBarrier());
        if (underWrites) {
          var unused = cluster.put(oldLeader, "noise", ByteString.copyFromUtf8("n" + n));
        }
      }
      int newLeader = cluster.awaitLeader(oldLeader);
      cluster.putSync(newLeader, "k", "v2");
      for (int n = 0; n < 20; n++) {
        barriers.add(cluster.member(oldLeader).reads().readBarrier());
      }
      TestCluster.await(
          "the old leader to step down",
          () -> {
            RaftStatus status = cluster.member(oldLeader).statusReporter().status();
            return status.leaderId() != status.memberId();
          });
      for (CompletableFuture<ReadBarrierResult> barrier : barriers) {
        assertFalse(
            barrier.isDone() && barrier.join() instanceof ReadBarrierResult.Passed,
            "a partitioned leader passed a read barrier");
      }
      cluster.heal();
      for (CompletableFuture<ReadBarrierResult> barrier : barriers) {
        if (barrier.get(20, TimeUnit.SECONDS) instanceof ReadBarrierResult.Passed) {
          assertEquals("v2", cluster.readSerializable(oldLeader, "k"));
        }
      }
      assertEquals("v2", cluster.read(oldLeader, "k"));
    }
  }
}
