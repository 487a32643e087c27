package io.tidemark.member.membership;

import static com.google.common.util.concurrent.Uninterruptibles.sleepUninterruptibly;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.member.RaftMember;
import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding, promoting and removing members, and that the quorum changes with the list. */
@Timeout(120)
@Tag("slow")
public final class ClusterMembershipTest {
  private static final long B = 0xB0;
  private static final long C = 0xC0;
  private static final Duration READY = Duration.ofSeconds(30);

  @TempDir Path directory;

  /** Makes a change as soon as the cluster is healthy, and its learner has caught up. */
  public static void applyChange(RaftMember member, Command change) {
    TestCluster.await(
        "a healthy cluster",
        () -> {
          EtcdError error = propose(member, change).join().orElse(null);
          assertTrue(
              error == null || error == EtcdError.UNHEALTHY || error == EtcdError.LEARNER_NOT_READY,
              () -> change + ": " + error);
          return error == null;
        });
  }

  private static CompletableFuture<Optional<EtcdError>> propose(RaftMember member, Command change) {
    return member.proposals().propose(change).thenApply(ProposalResult::failure);
  }

  public static Command add(PeerInfo member, boolean learner) {
    return add(member, learner, true);
  }

  /** Skips the strict reconfiguration check, and so the wait for the health interval. */
  public static Command addUnchecked(PeerInfo member, boolean learner) {
    return add(member, learner, false);
  }

  private static Command add(PeerInfo member, boolean learner, boolean strict) {
    return MemberChanges.add(
        Member.newBuilder()
            .setID(member.id())
            .addPeerURLs(member.peerUrls().get(0).toString())
            .setIsLearner(learner)
            .build(),
        strict,
        1);
  }

  private static List<Long> ids(RaftMember member) {
    return TestCluster.memberTable(member).stream().map(Member::getID).toList();
  }

  private static List<PeerInfo> with(List<PeerInfo> members, PeerInfo extra) {
    List<PeerInfo> more = new ArrayList<>(members);
    more.add(extra);
    return more;
  }

  /**
   * A follower may already have responded to a client for an entry that the leader has not applied.
   */
  @Test
  void leaderValidatesChangeAgainstAllCommittedEntries() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      RaftMember leader = cluster.member(0);
      Command addB = add(cluster.allocateMember(B), true);
      assertEquals(
          Optional.of(EtcdError.TOO_MANY_LEARNERS),
          proposeAfter(leader, addB, add(cluster.allocateMember(C), true)));
      assertEquals(
          Optional.empty(),
          proposeAfter(
              leader, MemberChanges.remove(B, true), add(cluster.addedMembers().get(1), true)));
    }
  }

  private static Optional<EtcdError> proposeAfter(
      RaftMember leader, Command committed, Command next) {
    AtomicBoolean applying = new AtomicBoolean();
    Failpoint.BEFORE_APPLY_ENTRY.enableOnce(() -> {
      applying.set(true);
      sleepUninterruptibly(Duration.ofMillis(300));
    });
    try {
      var unused = propose(leader, committed);
      TestCluster.await("the change to be committed", applying::get);
      return propose(leader, next).join();
    } finally {
      Failpoint.BEFORE_APPLY_ENTRY.disable();
    }
  }

  @Test
  void concurrentChangesAreAllMade() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      List<CompletableFuture<Optional<EtcdError>>> results = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        Member replica = Member.newBuilder().setID(B + i).addPeerURLs("http://r:" + i).build();
        results.add(propose(cluster.member(i % 3), MemberChanges.addReadReplica(replica)));
      }

      results.forEach(result -> assertEquals(Optional.empty(), result.join()));
      TestCluster.await("all members", () -> ids(cluster.member(0)).size() == 9);
    }
  }

  /** The crash empties the store, so that only the log knows of the voter whose vote is needed. */
  @Test
  void addedVoterCompletesTheQuorumAfterACrash() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      PeerInfo added = cluster.allocateMember(B);
      Failpoint.BEFORE_APPLY_ENTRY.enableOnce(() -> {
        throw new IllegalStateException("simulated crash");
      });
      var unused = propose(cluster.member(0), add(added, false));
      TestCluster.await("the crash", () -> !cluster.fatalErrors.isEmpty());
      cluster.abort(0);
      ClusterAdmin admin = cluster.start(0).admin();
      assertEquals(
          List.of(B, cluster.initialMembers().get(0).id()),
          admin.withPendingVoters(admin.members()).stream().map(Member::getID).toList());

      assertTrue(cluster.join(added, cluster.initialMembers()).awaitReady(READY));

      assertEquals("1", cluster.read(1, "k"));
      assertEquals(ids(cluster.member(0)), ids(cluster.member(1)));
    } finally {
      Failpoint.BEFORE_APPLY_ENTRY.disable();
    }
  }

  @Test
  void strictCheckRejectsAChangeWithoutALeader() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      RaftMember member = cluster.member(0);
      applyChange(member, add(cluster.allocateMember(B), false));
      TestCluster.await("the loss of the quorum", () -> member.log().leadership().leader() == null);

      assertEquals(
          Optional.of(EtcdError.MEMBER_NOT_ENOUGH_STARTED),
          propose(member, add(cluster.allocateMember(C), false)).join());
    }
  }

  @Test
  void growsToThreeMembersAndShrinksToOne() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      RaftMember a = cluster.member(0);
      cluster.putSync(0, "k", "1");
      PeerInfo newB = cluster.allocateMember(B);
      applyChange(a, add(newB, false));
      RaftMember b = cluster.join(newB, cluster.initialMembers());
      assertTrue(b.awaitReady(READY));
      cluster.putSync(0, "k", "2");
      assertEquals("2", cluster.read(1, "k"));

      PeerInfo newC = cluster.allocateMember(C);
      applyChange(b, add(newC, true));
      RaftMember c = cluster.join(newC, with(cluster.initialMembers(), newB));
      assertTrue(c.awaitReady(READY));
      assertTrue(c.admin().isLearner());
      applyChange(c, MemberChanges.promote(C, true));
      assertFalse(c.admin().isLearner());
      cluster.putSync(2, "k", "3");

      long initialMember = cluster.initialMembers().get(0).id();
      applyChange(b, MemberChanges.remove(initialMember, true));
      TestCluster.await(
          "the initial member to detect its removal",
          () -> cluster.removed.contains(initialMember));
      cluster.stop(0);
      cluster.putSync(1, "k", "4");
      assertEquals(List.of(B, C), ids(b));
      assertEquals("4", cluster.read(2, "k"));
      assertEquals(List.of(B, C), ids(c));

      applyChange(c, MemberChanges.remove(C, true));
      TestCluster.await("member C to detect its removal", () -> cluster.removed.contains(C));
      cluster.stop(2);
      cluster.putSync(1, "k", "5");
      assertEquals("5", cluster.read(1, "k"));
      assertEquals(List.of(B), ids(b));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void autoPromotesLearner() throws Exception {
    BackgroundTasksConfig promoting =
        new BackgroundTasksConfig(Duration.ZERO, 0, Duration.ZERO, Duration.ZERO, true, null, 0);
    try (TestCluster cluster = new TestCluster(directory, 1, promoting).startAll()) {
      cluster.putSync(0, "k", "1");
      PeerInfo newMember = cluster.allocateMember(B);
      applyChange(cluster.member(0), add(newMember, true));
      RaftMember b = cluster.join(newMember, cluster.initialMembers());
      assertTrue(b.awaitReady(READY));
      TestCluster.await("the learner to be promoted", () -> !b.admin().isLearner());
      cluster.putSync(1, "k", "2");
      assertEquals("2", cluster.read(0, "k"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void aDeadMemberIsReplaced() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      long dead = cluster.initialMembers().get(2).id();
      cluster.stop(2);
      cluster.awaitLeader(2);
      cluster.putSync(0, "k", "1");
      RaftMember a = cluster.member(0);
      Command healthy = MemberChanges.remove(cluster.initialMembers().get(1).id(), true);
      ReplicationGroup group = cluster.member(cluster.awaitLeader(2)).log().group();
      TestCluster.await("the stopped member to count as inactive", () -> !group.isConnected(dead));
      assertEquals(Optional.of(EtcdError.UNHEALTHY), propose(a, healthy).join());
      applyChange(a, MemberChanges.remove(dead, true));
      PeerInfo newMember = cluster.allocateMember(B);
      List<PeerInfo> survivors = cluster.initialMembers().subList(0, 2);
      IOException early = assertThrows(IOException.class, () -> cluster.join(newMember, survivors));
      assertTrue(
          String.valueOf(early.getMessage())
              .endsWith(
                  "member count is unequal; add this member with \"member add\" first, and start it with the --initial-cluster that this command prints"),
          early::toString);
      applyChange(a, add(newMember, false));
      RaftMember b = cluster.join(newMember, survivors);
      assertTrue(b.awaitReady(READY));
      cluster.putSync(3, "k", "2");
      assertEquals("2", cluster.read(0, "k"));
      // The removed member restarts and detects its removal.
      cluster.start(2);
      TestCluster.await(
          "the restarted member to detect its removal", () -> cluster.removed.contains(dead));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
