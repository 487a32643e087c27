package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.workaround.LogWorkerDrain;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a real member whose log has uncommitted entries of a deposed leader. These entries must
 * never count toward an acknowledgement or a commit.
 */
@Timeout(120)
@Tag("slow")
final class ConflictingEntriesTest {
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";
  private static final Duration NO_ELECTION = Duration.ofSeconds(50);

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(longs = {1, 3, 4, 9})
  void followerAcknowledgesAndAppliesOnlyDurableEntries(long staleEnd) throws Exception {
    try (StalledDisk disk = new StalledDisk(NO_ELECTION)) {
      CompletableFuture<AppendEntriesReplyProto> first = disk.replaceTail(staleEnd);
      RatisNode follower = disk.cluster.node(0);

      assertEquals(1, disk.next.resend(4).getMatchIndex());
      assertEquals(1, disk.next.commit(4).getMatchIndex());
      assertEquals(1, follower.entries().commitIndex());

      disk.resume();
      assertEquals(4, first.get().getMatchIndex());
      assertEquals(4, disk.next.resend(4).getMatchIndex());
      assertEquals(4, disk.next.commit(4).getMatchIndex());
      assertEquals(4, follower.entries().commitIndex());
    }
  }

  /** Otherwise a crash right after the truncation would look like a loss of fsynced entries. */
  @Test
  void durableIndexIsLoweredBeforeTheLogIsTruncated() throws Exception {
    try (StalledDisk disk = new StalledDisk(NO_ELECTION)) {
      CompletableFuture<AppendEntriesReplyProto> reply = disk.replaceTail(9);
      assertEquals(1, disk.durableIndex());

      disk.resume();
      assertEquals(4, reply.get().getMatchIndex());
      assertEquals(4, disk.durableIndex());
      disk.cluster.abort(0);
      disk.cluster.start(0);
      assertEquals(4, disk.durableIndex());
    }
  }

  @Test
  void leaderCommitsOnlyDurableEntries() throws Exception {
    try (StalledDisk disk = new StalledDisk(ToyCluster.ELECTION_TIMEOUT)) {
      var unused = disk.replaceTail(9);
      ToyCluster cluster = disk.cluster;
      // A member that is appending entries does not campaign until it sees a candidate with a newer
      // term.
      try (FakeRaftPeer candidate = new FakeRaftPeer(cluster, 2, 3, 0)) {
        assertFalse(candidate.requestVote(1, 1).get().getServerReply().getSuccess());
      }
      cluster.start(1);
      assertEquals(0, cluster.awaitLeader(-1));
      String follower = cluster.peerId(1);
      String match = "ratis.log_appender.follower_" + follower + "_match_index";
      // The new leader's first entry is 5. The follower's acknowledgement has been processed once
      // the next heartbeat response arrives.
      ToyCluster.await(
          "the follower to acknowledge entry 5", () -> cluster.gaugeOr(0, match, -1) >= 5);
      String heartbeatTimer = "ratis.log_appender." + follower + "_latency_heartbeat";
      long before = cluster.timerCount(0, heartbeatTimer);
      ToyCluster.await(
          "the next heartbeat response", () -> cluster.timerCount(0, heartbeatTimer) > before);

      assertEquals(FakeRaftPeer.NO_INDEX, cluster.log(0).entries().commitIndex());

      disk.resume();
      assertEquals(1, cluster.append(0, "v"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** Otherwise the member would replicate the conflicting entries after becoming the leader. */
  @Test
  void snapshotInstallDiscardsConflictingEntries() throws Exception {
    try (ToyCluster cluster =
        new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, ToyCluster.ELECTION_TIMEOUT)
            .startAll()) {
      int old = cluster.awaitLeader(-1);
      int stale = (old + 1) % 3;
      int third = (old + 2) % 3;
      cluster.append(stale, "early");
      long shared = cluster.committedIndex(stale);
      long term = cluster.leadership(stale).term();
      List.of(third, old).forEach(cluster::abort);
      try (FakeRaftPeer leader = new FakeRaftPeer(cluster, old, term, stale)) {
        assertEquals(
            shared + 500, leader.append(term, shared + 1, shared + 500).get().getMatchIndex());
      }
      cluster.stop(stale);
      List.of(third, old).forEach(cluster::start);
      int next = cluster.awaitLeader(-1);
      cluster.appendUntilPurged(next, shared + 1);

      cluster.start(stale);
      cluster.awaitLines(stale, cluster.stateMachine(next).lines().size());
      cluster.awaitLines(next, cluster.append(stale, "after"));

      assertEquals(1, cluster.stateMachine(stale).restores());
      assertTrue(cluster.committedIndex(next) < shared + 500);
      assertTrue(cluster.gauge(stale, "tidemark_raft_log_start_index") > shared + 1);
      assertEquals(cluster.stateMachine(next).lines(), cluster.stateMachine(stale).lines());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** The worker's queue holds a truncation or not, the opening of a segment, and writes. */
  @ParameterizedTest
  @ValueSource(longs = {1, 9})
  void snapshotInstallWaitsForTheStalledLog(long staleEnd) throws Exception {
    try (StalledDisk disk = new StalledDisk(NO_ELECTION)) {
      var unused = disk.replaceTail(staleEnd);
      CompletableFuture<Boolean> installed =
          CompletableFuture.supplyAsync(() ->
              disk.next.installSnapshot(20, "sm/checkpoint-2_20/lines", "2\n20\nmembers::\nall\n"));
      ToyCluster.await("the last chunk", () -> installed.isDone() || isWaitingForTheLogWorker());
      assertFalse(installed.isDone());

      disk.resume();
      assertTrue(installed.get());
      ToyCluster.await("the snapshot", () -> disk.cluster.stateMachine(0).applied().index() == 20);
      assertEquals(21, disk.next.append(2, 21, 21).get().getMatchIndex());
      assertEquals(List.of(), List.copyOf(disk.cluster.fatalErrors));
    }
  }

  /** The leader appends as soon as it has the response, which must not fail. */
  @Test
  void snapshotInstallRespondsOnlyWhenItAcceptsAppends() throws Exception {
    CompletableFuture<Boolean> saved = new CompletableFuture<>();
    try (StalledDisk disk = new StalledDisk(NO_ELECTION)) {
      disk.cluster.start(0);
      Failpoint.AFTER_SAVE_SNAPSHOT.enable(saved::join);
      CompletableFuture<Boolean> installed =
          CompletableFuture.supplyAsync(() ->
              disk.next.installSnapshot(20, "sm/checkpoint-2_20/lines", "2\n20\nmembers::\nall\n"));
      try {
        ToyCluster.await(
            "the snapshot", () -> disk.cluster.stateMachine(0).applied().index() == 20);
        assertFalse(installed.isDone());
      } finally {
        saved.complete(true);
        Failpoint.AFTER_SAVE_SNAPSHOT.disable();
      }

      assertTrue(installed.get());
      assertEquals(21, disk.next.append(2, 21, 21).get().getMatchIndex());
    }
  }

  private static boolean isWaitingForTheLogWorker() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Stream::of)
        .anyMatch(frame -> frame.getClassName().equals(LogWorkerDrain.class.getName()));
  }

  /** A new three-member cluster in which the log worker of member 0 can be blocked. */
  private final class StalledDisk implements AutoCloseable {
    final ToyCluster cluster;
    final FakeRaftPeer next;
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();

    StalledDisk(Duration electionTimeout) {
      cluster = new ToyCluster(directory, 3, electionTimeout);
      next = new FakeRaftPeer(cluster, 2, 2, 0);
    }

    /**
     * Leaves member 0 with entries of term 1 on disk, and entries 2 to 4 of term 2 only in memory.
     *
     * @return the response to the entries of term 2
     */
    CompletableFuture<AppendEntriesReplyProto> replaceTail(long staleEnd) throws Exception {
      cluster.start(0);
      try (FakeRaftPeer old = new FakeRaftPeer(cluster, 1, 1, 0)) {
        assertEquals(staleEnd, old.append(0, 0, staleEnd).get().getMatchIndex());
      }
      cluster.stop(0);
      String id = cluster.peerId(0);
      CodeInjectionForTesting.put(
          LOG_WORKER, (local, remote, none) -> id.equals(String.valueOf(local)) && resumed.join());
      cluster.start(0);
      CompletableFuture<AppendEntriesReplyProto> first = next.append(1, 2, 4);
      ToyCluster.await("the new entries", () -> next.hasEntry(4));
      return first;
    }

    long durableIndex() throws IOException {
      Path file =
          LogLayout.groupDirectory(cluster.directoryOf(0), cluster.clusterId())
              .resolve("current/durable-index");
      return ByteBuffer.wrap(Files.readAllBytes(file)).getLong(1);
    }

    void resume() {
      resumed.complete(true);
    }

    @Override
    public void close() {
      resume();
      CodeInjectionForTesting.remove(LOG_WORKER);
      next.close();
      cluster.close();
    }
  }
}
