package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Status;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which Raft messages a member accepts on its peer port, and on which thread. */
@Timeout(60)
@Tag("slow")
final class PeerPortTest {
  @TempDir Path directory;

  /** A stale DNS record may lead to the member that has taken over another member's IP address. */
  @Test
  void entriesForAnotherMemberAreNotAcknowledged() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3);
        FakeRaftPeer misdirected = new FakeRaftPeer(cluster, 1, 1, 2, 0)) {
      cluster.start(0);
      ExecutionException rejected =
          assertThrows(ExecutionException.class, () -> misdirected.append(0, 0, 1).get());
      assertEquals(Status.Code.FAILED_PRECONDITION, Status.fromThrowable(rejected).getCode());
      assertEquals(0, cluster.leadership(0).term());
    }
  }

  /**
   * The first message of a term causes an fsync, which must not block the event loop that serves
   * all peers.
   */
  @Test
  void aNewTermIsNotPersistedOnTheEventLoop() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3);
        FakeRaftPeer old = new FakeRaftPeer(cluster, 1, 1, 0);
        FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0)) {
      List<Boolean> onEventLoop = new CopyOnWriteArrayList<>();
      CodeInjectionForTesting.put(
          "RaftServerImpl.appendEntries",
          (local, remote, args) ->
              ((AppendEntriesRequestProto) args[1]).getLeaderTerm() == 2
                  && onEventLoop.add(Thread.currentThread().getName().contains("-peer-io")));
      cluster.start(0);
      assertEquals(1, old.append(0, 0, 1).get().getMatchIndex());
      assertEquals(2, next.appendOnIdleStream(1, 2).getMatchIndex());
      assertEquals(List.of(false), onEventLoop);
    }
  }
}
