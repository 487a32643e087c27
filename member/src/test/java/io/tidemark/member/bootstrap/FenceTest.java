package io.tidemark.member.bootstrap;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.RaftMember;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests which real members {@code --force-new-cluster} stops, and that they stay stopped. */
@Timeout(120)
@Tag("slow")
final class FenceTest {
  private static final Duration READY = Duration.ofSeconds(30);

  @TempDir Path directory;

  private TestCluster start(int size) throws InterruptedException {
    return new TestCluster(directory, size, RaftLimits.defaults(), Duration.ofMillis(500))
        .withTimelines()
        .startAll();
  }

  private static void add(TestCluster cluster, long id, boolean learner, List<PeerInfo> members)
      throws Exception {
    PeerInfo added = cluster.allocateMember(id);
    applyChange(cluster.member(0), addUnchecked(added, learner));
    assertTrue(cluster.join(added, members).awaitReady(READY));
  }

  private static void force(TestCluster cluster, int member) throws Exception {
    cluster.abort(member);
    assertTrue(cluster.forceNewCluster(member).awaitReady(READY));
  }

  private static void assertFencedWithoutServing(TestCluster cluster, int... members)
      throws Exception {
    List<RaftMember> started = new ArrayList<>();
    for (int member : members) {
      started.add(cluster.start(member));
    }
    cluster.awaitFenced(members);
    for (RaftMember member : started) {
      assertFalse(member.awaitReady(Duration.ZERO));
    }
    assertEquals(List.of(), List.copyOf(cluster.removed));
  }

  @Test
  void fenceOutlastsInterruptedAndRepeatedForcingAndRestarts() throws Exception {
    try (TestCluster cluster = start(3)) {
      cluster.putSync(0, "k", "old");
      List.of(0, 1, 2).forEach(cluster::abort);
      Path survivor = cluster.directoryOf(0).resolve("member");
      // Each obstacle ends an attempt at a later step.
      for (String file : List.of("metadata.new", "leader-history", "applied-position")) {
        Files.deleteIfExists(survivor.resolve(file));
        Path obstacle = Files.createDirectories(survivor.resolve(file).resolve("obstacle"));
        assertThrows(IOException.class, () -> cluster.forceNewCluster(0), file);
        DirectoryIdentity identity = cluster.metadata(0).get().directory();
        assertFalse(identity.ancestors().containsKey(identity.timeline()), file);
        assertEquals(
            !file.equals("metadata.new"),
            cluster.metadata(0).get().fields().getForceRequired(),
            file);
        Files.delete(obstacle);
        Files.delete(survivor.resolve(file));
      }
      String unfinished =
          assertThrows(UncheckedIOException.class, () -> cluster.start(0)).toString();
      assertTrue(unfinished.contains("Start the member once with --force-new-cluster"), unfinished);
      // This attempt ends before its last step, which records the new initial cluster.
      TestCluster.force(cluster.initialMemberConfig(0));
      cluster
          .metadata(0)
          .update(forced ->
              forced.withIdentity(cluster.initialMemberConfig(0)).withForceRequired(true));
      force(cluster, 0);
      force(cluster, 0);
      assertEquals(3, cluster.putSync(0, "k", "new"));
      String refusal = assertThrows(IOException.class, () -> cluster.forceNewCluster(1)).toString();
      assertTrue(refusal.contains("already forced from this one"), refusal);
      assertFencedWithoutServing(cluster, 1, 2);

      cluster.stop(0);
      for (int old : List.of(1, 2)) {
        String error =
            assertThrows(UncheckedIOException.class, () -> cluster.start(old)).toString();
        assertTrue(
            error.endsWith("clear-fence --data-dir=" + cluster.directoryOf(old) + "`"), error);
        cluster.metadata(old).update(stored -> stored.withFenced(false));
        cluster.start(old);
      }
      assertTrue(cluster.member(1).awaitReady(READY));
      assertEquals("old", cluster.read(1, "k"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void fencesPassToMembersThatJoinAndAFencedMemberCanBeTheNextSurvivor() throws Exception {
    try (TestCluster cluster = start(2)) {
      cluster.abort(1);
      force(cluster, 0);
      add(cluster, 0xB0, false, cluster.initialMembers().subList(0, 1));
      cluster.abort(0);
      force(cluster, 2);
      assertFencedWithoutServing(cluster, 0);
      assertEquals(
          List.of(cluster.initialMembers().get(0).id(), 0xB0L),
          List.copyOf(cluster.metadata(2).get().directory().ancestors().values()));

      cluster.stop(2);
      force(cluster, 0);
      assertFencedWithoutServing(cluster, 1);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void learnerIsRefusedBesideALeaderAndFencesVotersThatReturn() throws Exception {
    try (TestCluster cluster = start(1)) {
      add(cluster, 0xB0, true, cluster.initialMembers());
      cluster.abort(1);
      assertRefused(() -> cluster.forceNewCluster(1));
      assertEquals(2, cluster.putSync(0, "k", "v"));

      cluster.abort(0);
      assertTrue(cluster.forceNewCluster(1).awaitReady(READY));
      force(cluster, 1);
      assertFencedWithoutServing(cluster, 0);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void staleMemberIsRefusedWhateverItsFlagsListAndCanStillReturn() throws Exception {
    try (TestCluster cluster = start(3)) {
      cluster.putSync(2, "k", "old");
      cluster.abort(2);
      // The survivors may have no leader yet.
      assertRefused(() -> cluster.forceNewCluster(2));
      cluster.putSync(0, "k", "new");
      RaftMemberConfig flags = cluster.initialMemberConfig(2);
      List<PeerInfo> onlyItself = cluster.initialMembers().subList(2, 3);
      assertRefused(() ->
          TestCluster.force(flags.withIdentity(flags.clusterId(), flags.memberId(), onlyItself)));

      assertTrue(cluster.start(2).awaitReady(READY));
      assertEquals("new", cluster.read(2, "k"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** To the forced member, a frozen peer looks like one that rejects its certificate. */
  @Tag("long")
  @Test
  void peerThatListensButDoesNotRespondIsNotTakenForLost() throws Exception {
    try (TestCluster cluster = start(2)) {
      List.of(0, 1).forEach(cluster::abort);
      int port = cluster.initialMembers().get(1).peerUrls().get(0).getPort();
      try (ServerSocket frozen = new ServerSocket()) {
        frozen.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        assertRefused(() -> cluster.forceNewCluster(0));
      }
      assertTrue(cluster.forceNewCluster(0).awaitReady(READY));
    }
  }

  private static void assertRefused(Executable force) {
    String refusal = assertThrows(IOException.class, force).toString();
    assertTrue(refusal.contains("--force-new-cluster is refused"), refusal);
  }

  @Tag("long")
  @Test
  void voterFencesAMemberThatMissedItsPromotion() throws Exception {
    try (TestCluster cluster = start(3)) {
      add(cluster, 0xB0, true, cluster.initialMembers());
      cluster.putSync(2, "k", "v");
      cluster.stop(2);
      cluster.putSync(0, "k", "v");
      cluster.member(0).proposals().propose(MemberChanges.promote(0xB0, false)).join();
      TestCluster.await("the promotion", cluster.member(3).statusReporter()::isVoterOrReadReplica);
      List.of(0, 1).forEach(cluster::abort);
      force(cluster, 3);
      assertFencedWithoutServing(cluster, 2);
    }
  }

  @Tag("long")
  @Test
  void removedVoterStopsNoMemberThatMissedItsRemoval() throws Exception {
    try (TestCluster cluster = start(5)) {
      List.of(3, 4).forEach(cluster::stop);
      cluster.putSync(0, "k", "v");
      Command removal = MemberChanges.remove(cluster.initialMembers().get(4).id(), false);
      cluster.member(0).proposals().propose(removal).join();
      List.of(0, 1, 2).forEach(cluster::stop);
      force(cluster, 4);
      List.of(0, 1, 2).forEach(cluster::start);
      assertTrue(cluster.start(3).awaitReady(READY));
      assertEquals(3, cluster.putSync(3, "k", "v"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** A sole voter elects itself at once, so only the wait for the probe holds it back. */
  @Test
  void memberServesOnlyAfterWaitingOneElectionTimeoutForASilentPeer() throws Exception {
    try (TestCluster cluster = start(1)) {
      PeerInfo silent = cluster.allocateMember(0xB0);
      applyChange(cluster.member(0), addUnchecked(silent, true));
      cluster.stop(0);
      try (ServerSocket socket = new ServerSocket()) {
        socket.bind(
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(), silent.peerUrls().get(0).getPort()));
        long start = System.nanoTime();
        // The probe itself times out after five seconds.
        assertTrue(cluster.start(0).awaitReady(Duration.ofSeconds(4)));
        assertTrue(System.nanoTime() - start >= Duration.ofMillis(500).toNanos());
      }
    }
  }
}
