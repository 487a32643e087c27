package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the race that {@code TermFence} prevents. A previously silent leader sends entry 2 to a
 * real member that has started to campaign. The member accepts the entry, but appends it only after
 * its election has ended, and the next term starts in between.
 */
@Timeout(120)
final class DelayedAppendEntriesTest {
  @TempDir Path directory;

  @Test
  void deniesVoteToCandidateThatLacksAcknowledgedEntries() throws Exception {
    try (Candidate member = new Candidate()) {
      CompletableFuture<AppendEntriesReplyProto> late = member.sendDelayedEntry();

      RequestVoteReplyProto vote =
          member
              .next
              .requestVote(1, 1)
              .exceptionally(rejected -> RequestVoteReplyProto.getDefaultInstance())
              .get();
      member.endElection();

      assertEquals(2, late.get().getMatchIndex());
      assertFalse(vote.getServerReply().getSuccess());
    }
  }

  @Test
  void doesNotTruncateEntriesOfNextLeader() throws Exception {
    try (Candidate member = new Candidate()) {
      CompletableFuture<AppendEntriesReplyProto> late = member.sendDelayedEntry();

      boolean rejected = member.next.append(1, 2, 3).handle((reply, e) -> e != null).get();
      member.endElection();
      late.get();
      if (rejected) {
        assertEquals(3, member.next.append(1, 2, 3).get().getMatchIndex());
      }

      assertTrue(member.next.hasEntry(3));
    }
  }

  /** Ratis would respond with NOT_LEADER, but still adopt the snapshot's configuration. */
  @Test
  void rejectsSnapshotChunkOfOldTerm() throws Exception {
    try (Candidate member = new Candidate()) {
      assertEquals(0, member.next.append(0, 0, 0).get().getMatchIndex());

      Throwable rejection = assertThrows(ExecutionException.class, member.old.sendChunk()::get);

      assertEquals("the sender's term is stale", Status.fromThrowable(rejection).getDescription());
    }
  }

  /**
   * The first of three initial members, with its RequestVote RPCs blocked until {@link
   * #endElection}.
   */
  private final class Candidate implements AutoCloseable {
    final FakeRaftPeer old;
    final FakeRaftPeer next;
    private final ToyCluster cluster;
    private final CompletableFuture<Void> voteRequested = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    Candidate() {
      cluster = new ToyCluster(directory, 3, Duration.ofSeconds(3));
      cluster.start(0);
      old = new FakeRaftPeer(cluster, 1, 1, 0);
      next = new FakeRaftPeer(cluster, 2, 2, 0);
    }

    CompletableFuture<AppendEntriesReplyProto> sendDelayedEntry() throws Exception {
      assertEquals(1, old.append(0, 0, 1).get().getMatchIndex());
      CodeInjectionForTesting.put(
          GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
          (local, remote, request) -> {
            if (request[0] instanceof RequestVoteRequestProto) {
              voteRequested.complete(null);
              released.join();
            }
            return false;
          });
      voteRequested.get();
      CompletableFuture<AppendEntriesReplyProto> late = old.append(1, 2, 2);
      ToyCluster.await(
          "the member to follow the old leader", () -> cluster.node(0).leader() != null);
      return late;
    }

    void endElection() {
      released.complete(true);
    }

    @Override
    public void close() {
      endElection();
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
      old.close();
      next.close();
      cluster.close();
    }
  }
}
