package io.tidemark.member.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.RaftLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that, with one of three members down, a replication failure to the remaining follower only
 * delays a write.
 */
@Timeout(120)
final class MinimalQuorumTest {
  @TempDir Path directory;

  /** The ID of the remaining follower. Streams to the stopped one may still be open. */
  private volatile String follower = "";

  @Test
  void commitsEntryWhoseResponseWasLost() throws Exception {
    AtomicBoolean entries = new AtomicBoolean();
    assertWriteSurvivesFailureAt(
        "RaftServerImpl.appendEntries.logComplete",
        request -> entries.get(),
        () ->
            CodeInjectionForTesting.put(
                "RaftServerImpl.appendEntries",
                (local, remote, request) -> {
                  entries.compareAndSet(false, hasEntries(request[1]));
                  return false;
                }));
  }

  @Test
  void resendsLostEntry() throws Exception {
    assertWriteSurvivesFailureAt(
        "RaftServerImpl.appendEntries", request -> hasEntries(request[1]), () -> {});
  }

  @Test
  void commitsThroughRestartedAppender() throws Exception {
    assertWriteSurvivesFailureAt(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, request -> hasEntries(request[0]), () -> {});
  }

  private boolean hasEntries(Object request) {
    return request instanceof AppendEntriesRequestProto append
        && append.getEntriesCount() > 0
        && append.getServerRequest().getReplyId().toStringUtf8().equals(follower);
  }

  /**
   * Injects one failure at a Ratis injection point, the first time that the condition holds, and
   * asserts that the write still commits.
   */
  private void assertWriteSurvivesFailureAt(
      String point, Predicate<Object[]> when, Runnable prepare) throws Exception {
    AtomicBoolean failed = new AtomicBoolean();
    RaftLimits limits = RaftLimits.defaults(1 << 20);
    try (TestCluster cluster =
        new TestCluster(directory, 3, limits, Duration.ofSeconds(2)).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.stop((leader + 1) % 3);
      long before = cluster.putSync(leader, "k", "1");
      follower = Long.toHexString(cluster.initialMembers().get((leader + 2) % 3).id());
      long term = cluster.member(leader).status().term();
      prepare.run();
      CodeInjectionForTesting.put(
          point,
          (local, remote, request) -> {
            if (when.test(request) && failed.compareAndSet(false, true)) {
              throw new IllegalStateException("injected failure");
            }
            return false;
          });

      ProposalResult once = cluster.put(leader, "k", ByteString.copyFromUtf8("2")).get();

      assertTrue(failed.get());
      assertEquals(term, cluster.member(leader).status().term(), "no election took place");
      assertEquals(before + 1, TestCluster.revision(once));
      assertEquals("2", cluster.read((leader + 2) % 3, "k"));
    } finally {
      CodeInjectionForTesting.remove(point);
    }
  }
}
