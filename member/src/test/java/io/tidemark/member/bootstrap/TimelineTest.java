package io.tidemark.member.bootstrap;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.RaftMember;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that real members of two clusters with the same flags never exchange entries. */
@Timeout(120)
@Tag("slow")
final class TimelineTest {
  private static final Duration READY = Duration.ofSeconds(30);

  @TempDir Path directory;

  private TestCluster newCluster(int size) {
    return new TestCluster(directory, size, RaftLimits.defaults(), Duration.ofMillis(500))
        .withTimelines();
  }

  private Path detach(TestCluster cluster, int member, String name) throws IOException {
    cluster.stop(member);
    return Files.move(cluster.directoryOf(member), directory.resolve(name + member));
  }

  private static String awaitFatalError(TestCluster cluster) {
    TestCluster.await("a fatal error", () -> !cluster.fatalErrors.isEmpty());
    return cluster.fatalErrors.remove();
  }

  @Test
  void volumeOfAnEarlierClusterStopsAndKeepsItsData() throws Exception {
    try (TestCluster cluster = newCluster(3).startAll()) {
      cluster.awaitRevision(0, cluster.putSync(0, "k", "old"));
      String oldTimeline = cluster.member(0).statusReporter().timeline();
      Path volume = detach(cluster, 0, "old");
      detach(cluster, 1, "old");
      detach(cluster, 2, "old");
      cluster.startAll();
      for (int i = 0; i < 5; i++) {
        cluster.putSync(1, "k", "new");
      }
      String newTimeline = cluster.member(1).statusReporter().timeline();
      detach(cluster, 0, "new");
      Files.move(volume, cluster.directoryOf(0));

      cluster.start(0);
      String error = awaitFatalError(cluster);
      assertTrue(
          error.matches(
              ".*timeline "
                  + oldTimeline
                  + ", but .* timeline "
                  + newTimeline
                  + "; nothing was changed.*"),
          error);
      assertEquals("old", cluster.readSerializable(0, "k"));
      assertEquals(2, cluster.member(0).store().revision());
      assertEquals(7, cluster.putSync(1, "k", "after"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
      assertRecoversWithForceNewCluster(cluster, 0, "old");
    }
  }

  @Test
  void raftMessagesNeedTheSameTimeline() throws Exception {
    try (TestCluster cluster = newCluster(3)) {
      cluster.start(0);
      assertRejectsRaftMessages(cluster, "have not agreed on a timeline");
      cluster.start(1);
      assertTrue(cluster.member(0).awaitReady(READY));
      assertRejectsRaftMessages(cluster, "timeline mismatch");
    }
  }

  private static void assertRejectsRaftMessages(TestCluster cluster, String reason) {
    try (FakeRaftPeer peer = new FakeRaftPeer(cluster, 2, 100, 0)) {
      for (CompletableFuture<?> call : List.of(peer.append(0, 0, 0), peer.requestVote(100, 100))) {
        String error =
            String.valueOf(assertThrows(CompletionException.class, call::join).getMessage());
        assertTrue(error.contains(reason), error);
      }
    }
    assertTrue(cluster.member(0).statusReporter().term() < 100);
  }

  /** Members that start together may each begin a timeline, depending on whom they see first. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberLeavesATimelineThatGotNoMajority(boolean restored) throws Exception {
    try (TestCluster cluster = newCluster(3)) {
      for (int i = 0; restored && i < 3; i++) {
        restoreEmptyStore(cluster.initialMemberConfig(i));
      }
      cluster.start(0);
      cluster.stop(0);
      cluster
          .metadata(0)
          .update(stored -> {
            Map<Long, Long> directories =
                Map.of(stored.fields().getMemberId(), stored.directory().id());
            return stored.withDirectory(stored.directory().onNewTimeline("lonely", directories));
          });
      cluster.start(1);
      assertTrue(cluster.start(2).awaitReady(READY));
      cluster.putSync(2, "k", "1");

      boolean ready = cluster.start(0).awaitReady(READY);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
      assertTrue(ready);
      assertEquals("1", cluster.read(0, "k"));
    }
  }

  /** The term that follows a restore's own is already that of a cluster which has run. */
  @Test
  void volumeOfAnEarlierRestoreOfTheSameBackupStops() throws Exception {
    try (TestCluster cluster = newCluster(3)) {
      for (int i = 0; i < 3; i++) {
        restoreEmptyStore(cluster.initialMemberConfig(i));
      }
      cluster.startAll();
      cluster.awaitRevision(0, cluster.putSync(0, "k", "old"));
      cluster.stop(0);
      for (int i = 1; i < 3; i++) {
        detach(cluster, i, "old");
        restoreEmptyStore(cluster.initialMemberConfig(i));
      }
      cluster.start(1);
      assertTrue(cluster.start(2).awaitReady(READY));

      cluster.start(0);
      String error = awaitFatalError(cluster);
      assertTrue(error.contains("; nothing was changed"), error);
      assertEquals("old", cluster.readSerializable(0, "k"));
    }
  }

  private static void restoreEmptyStore(RaftMemberConfig config) throws IOException {
    RestoredDataDir.create(
        config,
        FeatureLevel.BASELINE,
        (store, initialCluster, contents) -> {
          try (BulkLoader loader = BulkLoader.create(store, MvccLimits.defaults(), -1)) {
            RestoredDataDir.finishStore(loader, initialCluster, 1);
          }
          return store;
        });
  }

  @Test
  void lateMemberEntersOnlyOnce() throws Exception {
    try (TestCluster cluster = newCluster(3)) {
      cluster.start(1);
      assertTrue(cluster.start(2).awaitReady(READY));
      cluster.putSync(2, "k", "1");
      assertTrue(cluster.start(0).awaitReady(READY));
      assertEquals("1", cluster.read(0, "k"));
      assertEquals("1", cluster.read(1, "k"));

      // It loses its disk, and starts while no peer can tell it so.
      detach(cluster, 0, "lost");
      cluster.stop(1);
      cluster.stop(2);
      RaftMember empty = cluster.start(0);
      cluster.start(1);
      String error = awaitFatalError(cluster);
      assertTrue(
          error.endsWith(
              TimelineRules.alreadyBootstrapped(empty.statusReporter().status().memberId())),
          error);
      assertEquals(0, empty.statusReporter().term());
    }
  }

  @Test
  void firstMemberOfAGrownClusterStopsAfterBootstrappingAgain() throws Exception {
    try (TestCluster cluster = newCluster(1).startAll()) {
      List<PeerInfo> members = new ArrayList<>(cluster.initialMembers());
      for (long id : List.of(0xB1L, 0xB2L)) {
        PeerInfo added = cluster.allocateMember(id);
        applyChange(cluster.member(0), addUnchecked(added, false));
        RaftMember joined = cluster.join(added, members);
        assertTrue(joined.awaitReady(READY));
        TestCluster.await("a voter", joined.statusReporter()::isVoterOrReadReplica);
        members.add(added);
      }
      cluster.putSync(1, "k", "old");
      detach(cluster, 0, "lost");

      RaftMember again = cluster.start(0);
      String error = awaitFatalError(cluster);
      assertTrue(
          error.contains(again.statusReporter().timeline())
              && error.contains(cluster.member(1).statusReporter().timeline()),
          error);
      assertNull(cluster.readSerializable(0, "k"));
      assertEquals(3, cluster.putSync(1, "k", "after"));
    }
  }

  @Test
  void forcedClusterBeginsATimelineAndItsOldMembersLearnOfTheirRemoval() throws Exception {
    try (TestCluster cluster = newCluster(3).startAll()) {
      String before = cluster.member(0).statusReporter().timeline();
      for (int i = 0; i < 3; i++) {
        cluster.stop(i);
      }
      assertNotEquals(before, cluster.forceNewCluster(0).statusReporter().timeline());
      cluster.start(1);
      cluster.awaitFenced(1);
      assertEquals(2, cluster.putSync(0, "k", "1"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /**
   * Two members return to older copies of their directories, and elect a leader.
   *
   * @param termsBefore the elections that the copies have missed; with one, both histories have
   *     entries of the same term
   * @param killed whether the third member has the writes only in its log
   */
  @ParameterizedTest
  @CsvSource({"0, 9, false", "1, 1, false", "0, 9, true"})
  void memberStopsBeforeRolledBackPeersOverwriteItsHistory(
      int termsBefore, int writesAfter, boolean killed) throws Exception {
    try (TestCluster cluster = newCluster(3).startAll()) {
      int witness = cluster.awaitLeader(-1);
      List<Integer> others = List.of((witness + 1) % 3, (witness + 2) % 3);
      for (int member : others) {
        cluster.stop(member);
        copy(cluster.directoryOf(member), directory.resolve("copy" + member));
        assertTrue(cluster.start(member).awaitReady(READY));
      }
      if (termsBefore > 0) {
        cluster.stop(witness);
        cluster.awaitLeader(witness);
        assertTrue(cluster.start(witness).awaitReady(READY));
      }
      long revision = 0;
      for (int i = 0; i < 4; i++) {
        revision = cluster.putSync(witness, "k", "acknowledged");
      }
      long term = cluster.member(witness).statusReporter().status().term();
      cluster.abort(others.get(0));
      cluster.abort(others.get(1));
      if (killed) {
        cluster.abort(witness);
      } else {
        cluster.stop(witness);
      }
      for (int member : others) {
        detach(cluster, member, "current");
        Files.move(directory.resolve("copy" + member), cluster.directoryOf(member));
        cluster.start(member);
      }
      while (cluster.member(cluster.awaitLeader(witness)).statusReporter().status().term() < term) {
        int leader = cluster.awaitLeader(witness);
        cluster.stop(leader);
        cluster.start(leader);
      }
      for (int i = 0; i < writesAfter; i++) {
        cluster.putSync(cluster.awaitLeader(witness), "k", "other");
      }

      cluster.start(witness);
      String error = awaitFatalError(cluster);
      assertTrue(error.contains("the history of this member differs from the leader's"), error);
      assertTrue(error.contains("save a copy of every data directory before"), error);
      if (!killed) {
        assertEquals(revision, cluster.member(witness).store().revision());
        assertEquals("acknowledged", cluster.readSerializable(witness, "k"));
      }
      assertRecoversWithForceNewCluster(cluster, witness, "acknowledged");
      assertEquals(revision + 1, cluster.member(witness).store().revision());
    }
  }

  /** Follows the remedy that keeps the data of the member that stopped. */
  private static void assertRecoversWithForceNewCluster(
      TestCluster cluster, int member, String value) throws Exception {
    for (int i = 0; i < 3; i++) {
      cluster.stop(i);
    }
    assertTrue(cluster.forceNewCluster(member).awaitReady(READY));
    assertEquals(value, cluster.read(member, "k"));
    cluster.putSync(member, "k", "recovered");
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"0, 1, false", "1, 9, false", "0, 1, true", "1, 1, true", "1, 9, true"})
  void memberStopsWhicheverLogIsLonger(int termsBefore, int writesAfter, boolean killed)
      throws Exception {
    memberStopsBeforeRolledBackPeersOverwriteItsHistory(termsBefore, writesAfter, killed);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }

  @Test
  void learnerIsNeverReportedAsAVoter() throws Exception {
    try (TestCluster cluster = newCluster(1).startAll()) {
      PeerInfo added = cluster.allocateMember(0xB3);
      applyChange(cluster.member(0), addUnchecked(added, true));
      RaftMember learner = cluster.join(added, cluster.initialMembers());
      do {
        assertFalse(learner.statusReporter().isVoterOrReadReplica());
      } while (!learner.awaitReady(Duration.ofMillis(1)));
      assertFalse(learner.statusReporter().isVoterOrReadReplica());
    }
  }
}
