package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis checks its quorum only when it has had no event, such as a log flush, for 1.5 T. */
@Timeout(120)
@Tag("slow")
final class BusyLeaderTest {
  /** Keeps the test below the limit of 4,096 pending entries, at which the events would stop. */
  private static final long PROPOSAL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  @TempDir Path directory;

  @Test
  void stepsDownWithoutAQuorumWhileProposalsKeepArriving() {
    try (ToyCluster cluster = new ToyCluster(directory, 2).startAll()) {
      int leader = cluster.awaitLeader(-1);
      RatisNode node = cluster.node(leader);
      cluster.isolate(leader);
      CompletableFuture<SubmitResult> first = node.submit(ByteString.copyFromUtf8("first"));

      ToyCluster.await(
          "the leader to step down",
          () -> {
            var unused = node.submit(ByteString.copyFromUtf8("next"));
            LockSupport.parkNanos(PROPOSAL_INTERVAL_NANOS);
            return !node.leadership().isLeader();
          });

      assertEquals(SubmitResult.UNKNOWN, first.join());
    }
  }
}
