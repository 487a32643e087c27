package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.ratis.workaround.RatisInternals;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.TransactionContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the state machine adapter leaves in Ratis's hands. */
@Timeout(120)
@Tag("slow")
final class RatisStateMachineAdapterTest {
  private static final Duration NO_ELECTION = Duration.ofSeconds(50);

  @TempDir Path directory;

  /** Ratis would keep these transactions forever if a snapshot replaced their entries. */
  @Test
  void transactionsOfAFollowerHoldNoData() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3, NO_ELECTION);
        FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, 1, 0)) {
      cluster.start(0);
      assertEquals(1, leader.appendProposals("a", "b").getMatchIndex());

      Object manager =
          RatisInternals.field(RatisInternals.division(cluster.node(0)), "transactionManager");
      var transactions = (Map<?, ?>) RatisInternals.field(manager, "contexts");
      assertEquals(
          List.of(0, 0),
          transactions.values().stream()
              .map(supplier -> (TransactionContext) ((Supplier<?>) supplier).get())
              .map(context -> context.getLogEntry().getStateMachineLogEntry().getLogData().size())
              .toList());

      leader.commit(1);
      cluster.awaitLines(0, 2);
      assertEquals(List.of("a", "b"), cluster.stateMachine(0).lines());
    }
  }

  @Test
  void failedApplyClosesTheGroupBeforeTheNextEntry() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3, NO_ELECTION);
        FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, 1, 0)) {
      cluster.start(0);
      assertEquals(1, leader.appendProposals("a", "b").getMatchIndex());
      Failpoint.BEFORE_APPLY_ENTRY.enableOnce(() -> {
        throw new IllegalStateException("injected");
      });

      // Not through a heartbeat, whose response would race with the shutdown.
      RaftServer.Division division = RatisInternals.division(cluster.node(0));
      assertTrue(division.getRaftLog().updateCommitIndex(1, 1, false));

      ToyCluster.await("the error and its consequence", () -> cluster.fatalErrors.size() >= 2);
      assertEquals(
          List.of(
              cluster.peerId(0) + " applying entry 0: java.lang.IllegalStateException: injected",
              cluster.peerId(0) + ": Ratis closed the group"),
          cluster.fatalErrors.stream().distinct().toList());
      assertFalse(cluster.node(0).isRunning());
      assertEquals(List.of(), cluster.stateMachine(0).lines());
    } finally {
      Failpoint.BEFORE_APPLY_ENTRY.disable();
    }
  }
}
