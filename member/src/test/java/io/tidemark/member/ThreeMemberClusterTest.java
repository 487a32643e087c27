package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.config.RaftLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests writes, read barriers, leader changes and restarts in a three-member cluster. */
class ThreeMemberClusterTest {
  @TempDir Path directory;

  @Test
  void everyMemberWritesAndReadsWhatTheOthersWrote() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      long revision = 1;
      for (int i = 0; i < 3; i++) {
        assertEquals(++revision, cluster.putSync(i, "key", "by " + i));
        assertEquals(
            "by " + i,
            cluster.readSerializable(i, "key"),
            "a member reads its own write immediately");
        for (int reader = 0; reader < 3; reader++) {
          assertEquals("by " + i, cluster.read(reader, "key"));
        }
      }
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void concurrentWritesGetDistinctRevisions() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();
      for (int n = 0; n < 3000; n++) {
        writes.add(cluster.put(n % 3, "k" + n, ByteString.copyFromUtf8("v" + n)));
      }
      Set<Long> revisions = new TreeSet<>();
      for (CompletableFuture<ProposalResult> write : writes) {
        revisions.add(TestCluster.revision(write.get(20, TimeUnit.SECONDS)));
      }
      assertEquals(3000, revisions.size());
      assertInstanceOf(ReadBarrierResult.Passed.class, cluster.readBarrier(0));
      assertEquals(3001, cluster.member(0).store().revision());
      long applied = cluster.committedIndex(0);
      assertTrue(applied < 1500, "expected commands to be batched; entries: " + applied);
    }
  }

  @Test
  void transfersLeadershipToRequestedVoter() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      long followerId = cluster.member(follower).statusReporter().status().memberId();
      long leaderId = cluster.member(leader).statusReporter().status().memberId();
      assertEquals(LeadershipTransferResult.NOT_LEADING, transfer(cluster, follower, followerId));
      assertEquals(LeadershipTransferResult.NO_SUCH_VOTER, transfer(cluster, leader, 77));
      assertEquals(LeadershipTransferResult.DONE, transfer(cluster, leader, leaderId));
      assertEquals(leader, cluster.awaitLeader(-1));
      assertEquals(LeadershipTransferResult.DONE, transfer(cluster, leader, followerId));
      assertEquals(follower, cluster.awaitLeader(leader));
      assertEquals(2, cluster.putSync(leader, "after", "x"));
    }
  }

  /** Writes are blocked while a leadership transfer is in progress. */
  @Test
  @Tag("slow")
  void transferToDeadMemberBarelyDelaysWrites() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int dead = (leader + 1) % 3;
      long deadId = cluster.member(dead).statusReporter().status().memberId();
      cluster.abort(dead);
      var unused = cluster.member(leader).admin().transferLeadership(deadId);
      long begin = System.nanoTime();
      assertEquals(2, cluster.putSync(leader, "meanwhile", "x"));
      Duration took = Duration.ofNanos(System.nanoTime() - begin);
      assertTrue(took.toSeconds() < 7, "the write waited for the full transfer timeout: " + took);
      TestCluster.await(
          "the transfer to be rejected immediately",
          () -> cluster.member(leader).admin().transferLeadership(deadId).isDone());
      assertEquals(LeadershipTransferResult.TIMED_OUT, transfer(cluster, leader, deadId));
    }
  }

  /** Transfers often fail immediately when the target has just crashed. */
  @Test
  @Tag("slow")
  void writesSucceedAfterTransferFailsImmediately() throws Exception {
    RaftLimits limits = RaftLimits.defaults();
    Duration election = Duration.ofSeconds(4); // the crashed member is a valid target for this long
    try (TestCluster cluster = new TestCluster(directory, 3, limits, election).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int dead = (leader + 1) % 3;
      long deadId = cluster.member(dead).statusReporter().status().memberId();
      cluster.abort(dead);
      CompletableFuture<LeadershipTransferResult> move;
      do {
        move = cluster.member(leader).admin().transferLeadership(deadId, Duration.ofMillis(10));
      } while (!move.isDone()
          && move.get(20, TimeUnit.SECONDS) == LeadershipTransferResult.TIMED_OUT);
      assertEquals(LeadershipTransferResult.TIMED_OUT, move.get());
      assertEquals(2, cluster.putSync(leader, "after", "x"));
    }
  }

  private static LeadershipTransferResult transfer(TestCluster cluster, int member, long target)
      throws Exception {
    return cluster.member(member).admin().transferLeadership(target).get(20, TimeUnit.SECONDS);
  }

  @Test
  void leaderStopLosesNoAcknowledgedWrite() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      long last = 0;
      for (int n = 0; n < 50; n++) {
        last = cluster.putSync(follower, "k" + n, "v" + n);
      }
      long begin = System.nanoTime();
      cluster.stop(leader);
      long stopped = System.nanoTime();
      assertTrue(
          Duration.ofNanos(stopped - begin).toMillis() < 4000,
          "stop took " + Duration.ofNanos(stopped - begin));
      assertEquals(last + 1, cluster.putSync(follower, "after", "x"));
      Duration outage = Duration.ofNanos(System.nanoTime() - stopped);
      assertTrue(outage.toMillis() < 4000, "no writes for " + outage);
      for (int n = 0; n < 50; n++) {
        assertEquals("v" + n, cluster.read(follower, "k" + n));
      }
      cluster.start(leader);
      cluster.awaitRevision(leader, last + 1);
      assertEquals("x", cluster.read(leader, "after"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  @Tag("slow")
  void statusReportsLeaderAndCommitAge() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      long leaderId = cluster.member(leader).statusReporter().status().memberId();
      TestCluster.await(
          "the follower to learn the leader",
          () -> cluster.member(follower).statusReporter().status().leaderId() == leaderId);
      cluster.isolate(follower);
      TestCluster.await(
          "the leader commit age to grow",
          () ->
              cluster.member(follower).statusReporter().status().leaderCommitAge().toMillis()
                  > 1500);
      TestCluster.await(
          "the leader to be lost", () -> !cluster.member(follower).statusReporter().hasLeader());
      assertEquals(0, cluster.member(follower).statusReporter().status().leaderId());
      cluster.heal();
      TestCluster.await(
          "the follower to find a leader again",
          () -> cluster.member(follower).statusReporter().hasLeader());
    }
  }

  @Test
  @Tag("slow")
  void withoutAMajorityNothingIsAcknowledged() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.stop((leader + 1) % 3);
      cluster.stop((leader + 2) % 3);
      CompletableFuture<ProposalResult> write =
          cluster.put(leader, "k", ByteString.copyFromUtf8("uncommitted"));
      ReadBarrierResult barrier = cluster.readBarrier(leader);
      assertInstanceOf(ReadBarrierResult.Failed.class, barrier);
      ProposalResult result = write.get(20, TimeUnit.SECONDS);
      assertTrue(!(result instanceof ProposalResult.Applied), result.toString());
      // The leader has usually appended the write before it stepped down. A later leader could
      // still commit it, so it must not be reported as a definite failure.
      if (logContains(cluster.directoryOf(leader), "uncommitted")) {
        assertInstanceOf(ProposalResult.Unknown.class, result);
      }
    }
  }

  private static boolean logContains(Path dataDir, String value) throws IOException {
    try (Stream<Path> files =
        Files.find(
            dataDir,
            Integer.MAX_VALUE,
            (file, attributes) -> file.getFileName().toString().startsWith("log_inprogress_"))) {
      Path openSegment = files.findAny().orElseThrow();
      return Files.readString(openSegment, StandardCharsets.ISO_8859_1).contains(value);
    }
  }
}
