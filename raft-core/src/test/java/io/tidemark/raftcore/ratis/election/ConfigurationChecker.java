package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import io.tidemark.raftcore.ratis.workaround.RatisInternals;
import io.tidemark.raftcore.testing.ToyCluster;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;

/**
 * Checks that each running member uses the newest configuration in its own log or complete
 * snapshot, and that no term has had two leaders. It reads the whole log, and takes the
 * configuration of a snapshot from the members that applied its entries.
 */
final class ConfigurationChecker {
  private ConfigurationChecker() {}

  static void check(ToyCluster cluster) {
    cluster.runningNodes().forEach(node -> check(cluster, node));
    checkNoFatalError(cluster);
  }

  static void checkNoFatalError(ToyCluster cluster) {
    assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
  }

  private static void check(ToyCluster cluster, int node) {
    RaftServer.Division division = RatisInternals.division(cluster.node(node));
    ToyCluster.await(
        "a moment in which the log of member " + node + " is unchanged",
        () -> {
          // The lock keeps out snapshots and new requests, but not an append that has passed it.
          synchronized (division) {
            List<Object> before = state(cluster, node, division);
            try {
              ConfState expected = expected(cluster, node, division.getRaftLog());
              ConfState actual = cluster.node(node).confState();
              if (before.contains(true) || !before.equals(state(cluster, node, division))) {
                return false;
              }
              assertEquals(expected, actual, () -> "the configuration of member " + node);
              return true;
            } catch (RaftLogIOException purged) {
              return false;
            }
          }
        });
  }

  private static List<Object> state(ToyCluster cluster, int node, RaftServer.Division division) {
    return List.of(
        division.getStateMachine().getLifeCycleState().isPausingOrPaused(),
        division.getRaftLog().getStartIndex(),
        String.valueOf(division.getRaftLog().getLastEntryTermIndex()),
        cluster.stateMachine(node).applied());
  }

  private static ConfState expected(ToyCluster cluster, int node, RaftLog log)
      throws RaftLogIOException {
    for (long index = log.getNextIndex() - 1; index >= 0; index--) {
      LogEntryProto entry = log.get(index);
      if (entry == null) {
        return cluster.committedConfiguration(index);
      }
      if (entry.hasConfigurationEntry()) {
        return ConfigurationEntries.confState(entry);
      }
    }
    return node < cluster.initialMembers().size() ? cluster.initialCluster() : ConfState.NONE;
  }
}
