package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TermConfirmationsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followerConfirmsATermUntilItKnowsALaterOne(boolean byVote) throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3);
        FakeRaftPeer old = new FakeRaftPeer(cluster, 1, 1, 0);
        FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0)) {
      cluster.start(0);
      assertEquals(0, old.append(0, 0, 0).get().getMatchIndex());
      Supplier<AppendEntriesReplyProto> heartbeat = old.openReadIndexHeartbeats();
      for (int round = 0; round < 3; round++) {
        AppendEntriesReplyProto reply = heartbeat.get();
        assertEquals(AppendResult.SUCCESS, reply.getResult());
        assertEquals(1, reply.getTerm());
        assertEquals(FakeRaftPeer.NO_INDEX, reply.getMatchIndex());
        // Only Ratis's responses name the requestor.
        assertEquals(round > 0, reply.getServerReply().getRequestorId().isEmpty());
      }

      if (byVote) {
        ToyCluster.await(
            "a vote", () -> next.requestVote(1, 0).join().getServerReply().getSuccess());
      } else {
        assertTrue(next.append(1, 1, 1).get().getServerReply().getSuccess());
      }

      AppendEntriesReplyProto reply = heartbeat.get();
      assertEquals(AppendResult.NOT_LEADER, reply.getResult());
      assertEquals(2, reply.getTerm());
    }
  }
}
