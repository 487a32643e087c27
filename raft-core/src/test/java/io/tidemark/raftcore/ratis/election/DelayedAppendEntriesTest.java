package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the race that {@code TermFence} prevents. A new leader sends an entry to a real member that
 * was the leader before. The member accepts the entry, but appends it only after its appenders have
 * stopped, and the next term starts in between.
 */
@Timeout(120)
@Tag("slow")
final class DelayedAppendEntriesTest {
  @TempDir Path directory;

  @Test
  void deniesVoteToCandidateThatLacksAcknowledgedEntries() throws Exception {
    try (DeposedLeader member = new DeposedLeader()) {
      CompletableFuture<AppendEntriesReplyProto> late = member.sendDelayedEntry();

      RequestVoteReplyProto vote =
          member
              .next
              .requestVote(member.term, member.last)
              .exceptionally(rejected -> RequestVoteReplyProto.getDefaultInstance())
              .get();
      member.releaseAppenders();

      assertEquals(member.last + 1, late.get().getMatchIndex());
      assertFalse(vote.getServerReply().getSuccess());
    }
  }

  @Test
  void doesNotTruncateEntriesOfNextLeader() throws Exception {
    try (DeposedLeader member = new DeposedLeader()) {
      CompletableFuture<AppendEntriesReplyProto> late = member.sendDelayedEntry();

      boolean rejected =
          member
              .next
              .append(member.term, member.last + 1, member.last + 2)
              .handle((reply, e) -> e != null)
              .get();
      member.releaseAppenders();
      late.get();
      if (rejected) {
        assertEquals(
            member.last + 2,
            member
                .next
                .append(member.term, member.last + 1, member.last + 2)
                .get()
                .getMatchIndex());
      }

      assertTrue(member.next.hasEntry(member.last + 2));
    }
  }

  /** Ratis would respond with NOT_LEADER, but still adopt the snapshot's configuration. */
  @Test
  void rejectsSnapshotChunkOfOldTerm() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3);
        FakeRaftPeer old = new FakeRaftPeer(cluster, 1, 1, 0);
        FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0)) {
      cluster.start(0);
      assertEquals(0, next.append(0, 0, 0).get().getMatchIndex());

      assertEquals(InstallSnapshotResult.NOT_LEADER, old.beginSnapshot(9).getResult());

      assertEquals(cluster.initialCluster(), cluster.node(0).confState());
    }
  }

  /** The leader of two running members, whose appenders block until {@link #releaseAppenders}. */
  private final class DeposedLeader implements AutoCloseable {
    final FakeRaftPeer old;
    final FakeRaftPeer next;
    final long term;
    final long last;
    private final ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(3));
    private final int leader;
    private final CompletableFuture<Void> blocked = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    DeposedLeader() {
      cluster.start(0);
      cluster.start(1);
      leader = cluster.awaitLatestLeader();
      term = cluster.leadership(leader).term();
      last = cluster.node(leader).group().lastIndex();
      old = new FakeRaftPeer(cluster, 1 - leader, term + 1, leader);
      next = new FakeRaftPeer(cluster, 2, term + 2, leader);
    }

    CompletableFuture<AppendEntriesReplyProto> sendDelayedEntry() throws Exception {
      Failpoint.BEFORE_SEND_APPEND.enable(
          AppendEntriesRequestProto.class,
          request -> {
            if (Thread.currentThread().getName().contains("LogAppenderDaemon")) {
              blocked.complete(null);
              released.join();
            }
            return false;
          });
      blocked.get();
      cluster.abort(1 - leader);
      CompletableFuture<AppendEntriesReplyProto> late = old.append(term, last + 1, last + 1);
      ToyCluster.await(
          "the member to follow",
          () -> cluster.peerId(1 - leader).equals(cluster.leadership(leader).leader()));
      assertFalse(late.isDone());
      return late;
    }

    void releaseAppenders() {
      released.complete(true);
    }

    @Override
    public void close() {
      releaseAppenders();
      Failpoint.BEFORE_SEND_APPEND.disable();
      old.close();
      next.close();
      cluster.close();
    }
  }
}
