package io.tidemark.raftcore.stock;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.stock.StockCluster.A;
import static io.tidemark.raftcore.stock.StockCluster.B;
import static io.tidemark.raftcore.stock.StockCluster.C;
import static io.tidemark.raftcore.stock.StockCluster.D;
import static io.tidemark.raftcore.stock.StockCluster.E;
import static io.tidemark.raftcore.stock.StockCluster.fixed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.stock.StockCluster.Timeouts;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each test passes as long as Ratis has the defect that its name describes. */
@Timeout(120)
@Tag("slow")
final class StockRatisTest {
  @TempDir Path directory;

  /** Report 1. A's long timeout stands for the time before a leader notices a partition. */
  @Test
  void partitionedLeaderServesAStaleRead() throws Exception {
    try (StockCluster cluster = new StockCluster(directory, 3, 0)) {
      cluster.start(Timeouts.NEVER, A, B, C);
      cluster.campaign(A);
      cluster.awaitLeader(A);
      cluster.write(A, "old");
      cluster.awaitReplication(A, B, C);
      assertEquals("old", cluster.readAsync(A).get());
      // Ratis records the confirmed index just after it has completed the first read.
      assertEquals("old", cluster.readAsync(A).get());

      cluster.network().isolate(A);
      cluster.campaign(B);
      cluster.awaitLeader(B);
      cluster.write(B, "new");
      assertEquals("new", cluster.readAsync(B).get());

      assertEquals(
          "old",
          cluster.readAsync(A).completeOnTimeout("no response", 10, TimeUnit.SECONDS).get(),
          fixed("a partitioned leader serves a stale read", "Tidemark's own ReadIndex"));
    }
  }

  /** Report 14. */
  @Test
  void majorityStaysLeaderlessIfAVoterMissedItsPromotion() throws Exception {
    String fixed = fixed("a running majority elects no leader", "Tidemark's own elections");
    try (StockCluster cluster = new StockCluster(directory, 2, 1)) {
      cluster.start(Timeouts.NEVER, A, B, C);
      cluster.campaign(A);
      cluster.awaitLeader(A);
      cluster.awaitReplication(A, B, C);
      cluster.stop(C);
      assertTrue(cluster.setVotersAsync(A, A, B, C).get().isSuccess());
      cluster.awaitReplication(A, B);
      cluster.stop(A, B);

      Timeouts timeouts = new Timeouts(Duration.ofMillis(150), Duration.ofMillis(300));
      cluster.start(timeouts, C, B);
      assertEquals(3, cluster.division(B).getRaftConf().getCurrentPeers().size());
      long start = System.nanoTime();
      while (since(start).compareTo(timeouts.max().multipliedBy(6)) < 0) {
        assertFalse(cluster.info(B).isLeader() || cluster.info(C).isLeader(), fixed);
        Thread.sleep(10);
      }

      // The election was not merely slow: C rejects the pre-vote of B, which has the longer log.
      RequestVoteRequestProto request =
          RequestVoteRequestProto.newBuilder()
              .setServerRequest(cluster.header(B, C))
              .setPreVote(true)
              .setCandidateTerm(cluster.info(B).getCurrentTerm())
              .setCandidateLastEntry(cluster.log(B).getLastEntryTermIndex().toProto())
              .build();
      assertFalse(cluster.server(C).requestVote(request).getServerReply().getSuccess(), fixed);
    }
  }

  /** Report 19. */
  @Test
  void busyLeaderNeverNoticesAPartition() throws Exception {
    Timeouts timeouts = new Timeouts(Duration.ofMillis(750), Duration.ofMillis(1500));
    try (StockCluster cluster = new StockCluster(directory, 2, 0)) {
      cluster.start(Timeouts.NEVER, B);
      cluster.start(timeouts, A);
      cluster.awaitLeader(A);

      cluster.network().isolate(A);
      long start = System.nanoTime();
      // An idle leader steps down within two timeouts.
      while (since(start).compareTo(timeouts.max().multipliedBy(3)) < 0) {
        var unused = cluster.writeAsync(A, "never committed");
        assertTrue(
            cluster.info(A).isLeader(),
            fixed("a busy leader never notices a partition", "Tidemark's own CheckQuorum"));
        Thread.sleep(20);
      }

      await("the idle leader to step down", () -> !cluster.info(A).isLeader());
    }
  }

  /** Report 8. */
  @Test
  void jointConsensusLetsTwoLeadersCommitAtOneIndex() throws Exception {
    try (StockCluster cluster = new StockCluster(directory, 5, 0)) {
      cluster.start(Timeouts.NEVER, A, B, C, D, E);
      cluster.campaign(A);
      cluster.awaitLeader(A);
      cluster.awaitReplication(A, B, C, D, E);

      // The joint entry reaches only B.
      cluster.network().connectOnly(Set.of(A, B));
      long jointIndex = cluster.log(A).getNextIndex();
      var unused = cluster.setVotersAsync(A, A, B, C);
      await("the joint entry", () -> cluster.log(B).getFlushIndex() == jointIndex);

      // B gets C's vote before A's, so that C can be cut off before B sends any entry.
      cluster.network().connectOnly(Set.of(B, C));
      cluster.campaign(B);
      await("C to vote", () -> cluster.info(C).getCurrentTerm() == 2);
      cluster.network().blockOnly((from, to) -> to > B || from > C || (from == C && to == A));
      await("B to win", () -> cluster.info(B).isLeader());
      await("B's first entry", () -> cluster.log(B).getNextIndex() > jointIndex + 1);
      assertFalse(
          cluster.log(B).get(jointIndex + 1).getConfigurationEntry().getOldPeersCount() > 0,
          fixed(
              "a new leader leaves an uncommitted joint configuration",
              "Tidemark's own membership changes"));

      cluster.network().blockOnly((from, to) -> (from <= B) != (to <= B));
      cluster.awaitLeader(B);
      long index = cluster.write(B, "committed by A and B");

      cluster.stop(C);
      cluster.start(new Timeouts(Duration.ofMillis(300), Duration.ofMillis(1500)), C);
      cluster.awaitLeader(C);
      cluster.write(C, "committed by C, D and E");
      assertTrue(cluster.write(C, "committed by C, D and E") >= index);
      assertNotEquals(cluster.log(B).getTermIndex(index), cluster.log(C).getTermIndex(index));
    }
  }

  /** Report 10. The test takes the part of the leader. */
  @Test
  void receivedSnapshotIsAcknowledgedWithoutAnFsync() throws Exception {
    ByteString data = ByteString.copyFromUtf8("state");
    byte[] digest = MessageDigest.getInstance("MD5").digest(data.toByteArray());
    SnapshotChunkProto chunk =
        SnapshotChunkProto.newBuilder()
            .setRequestId("transfer")
            .setTermIndex(TermIndex.valueOf(1, 100).toProto())
            .addFileChunks(
                FileChunkProto.newBuilder()
                    .setFilename("sm/snapshot.1_100")
                    .setData(data)
                    .setFileDigest(ByteString.copyFrom(digest))
                    .setDone(true))
            .setDone(true)
            .build();
    Path events = directory.resolve("events.jfr");
    try (StockCluster cluster = new StockCluster(directory, 2, 0);
        Recording recording = new Recording()) {
      cluster.start(Timeouts.NEVER, B);
      recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
      recording.start();
      InstallSnapshotRequestProto request =
          InstallSnapshotRequestProto.newBuilder()
              .setServerRequest(cluster.header(A, B))
              .setLeaderTerm(1)
              .setSnapshotChunk(chunk)
              .build();
      assertEquals(
          InstallSnapshotResult.SUCCESS, cluster.server(B).installSnapshot(request).getResult());
      await("B to load the snapshot", () -> cluster.info(B).getLastAppliedIndex() == 100);
      recording.dump(events);
    }

    List<String> fsynced =
        RecordingFile.readAllEvents(events).stream()
            .map(event -> String.valueOf(event.getString("path")))
            .toList();
    assertTrue(
        fsynced.stream().anyMatch(path -> path.contains("raft-meta")),
        "the recording lacks even the fsync of the new term: " + fsynced);
    assertFalse(
        fsynced.stream().anyMatch(path -> path.endsWith("snapshot.1_100")),
        fixed("a received snapshot is not fsynced", "Tidemark's own fsync of snapshot chunks"));
  }

  /** Not a bug, but a delay of every read and watch on a follower. */
  @Test
  void followerLearnsOfTheLastCommitOnlyWithTheNextHeartbeat() throws Exception {
    Duration heartbeat = Duration.ofSeconds(1);
    try (StockCluster cluster = new StockCluster(directory, 2, 0)) {
      cluster.start(new Timeouts(heartbeat.multipliedBy(2), Timeouts.NEVER.max()), A, B);
      cluster.campaign(A);
      cluster.awaitLeader(A);
      // Once B knows of the first commit, a heartbeat has just been sent.
      await("a heartbeat", () -> cluster.log(B).getLastCommittedIndex() >= 0);

      long start = System.nanoTime();
      long index = cluster.write(A, "last");
      await("B to learn of the commit", () -> cluster.log(B).getLastCommittedIndex() >= index);

      assertTrue(
          since(start).compareTo(heartbeat.dividedBy(2)) > 0,
          fixed("followers learn of commits late", "Tidemark's commit notifications"));
    }
  }

  private static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
