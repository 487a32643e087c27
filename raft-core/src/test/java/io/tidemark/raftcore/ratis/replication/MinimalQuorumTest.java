package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that, with one of three members down, a replication failure to the remaining follower only
 * delays a write.
 */
@Timeout(120)
@Tag("slow")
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
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(2)).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.stop((leader + 1) % 3);
      cluster.append(leader, "1");
      follower = cluster.peerId((leader + 2) % 3);
      long term = cluster.node(leader).term();
      prepare.run();
      CodeInjectionForTesting.put(
          point,
          (local, remote, request) -> {
            if (when.test(request) && failed.compareAndSet(false, true)) {
              throw new IllegalStateException("injected failure");
            }
            return false;
          });

      SubmitResult once = cluster.propose(leader, leader, "2");

      assertTrue(failed.get());
      assertEquals(term, cluster.node(leader).term(), "no election took place");
      assertEquals(SubmitResult.APPLIED, once);
      assertEquals(2, cluster.stateMachine(leader).appliedProposals());
      assertEquals(List.of("1", "2"), cluster.read((leader + 2) % 3));
    } finally {
      CodeInjectionForTesting.remove(point);
    }
  }
}
