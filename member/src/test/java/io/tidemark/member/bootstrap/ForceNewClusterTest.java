package io.tidemark.member.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.RaftMember;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.TornWriteTest;
import io.tidemark.member.membership.ClusterMembershipTest;
import io.tidemark.member.store.ClusterSnapshotTest;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests that {@code --force-new-cluster} turns a surviving member into a working single-member
 * cluster with all its data.
 */
@Timeout(120)
@Tag("slow")
final class ForceNewClusterTest {
  private static final Duration READY = Duration.ofSeconds(30);

  @TempDir Path directory;

  /** The members are aborted, so the survivor's store is behind its log. */
  @Test
  void survivorBecomesSingleMemberClusterWithItsWholeLog() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      long revision = 0;
      for (int n = 0; n < 50; n++) {
        revision = cluster.putSync(n % 3, "k" + n % 7, "v" + n);
      }
      cluster.awaitRevision(0, revision);
      String last = cluster.readSerializable(0, "k0");
      int leader = cluster.awaitLeader(-1);
      for (int i = 0; i < 3; i++) {
        cluster.abort(i);
      }

      RaftMember survivor = cluster.forceNewCluster(0);
      assertTrue(survivor.awaitReady(READY));
      assertEquals(revision, survivor.store().revision());
      assertEquals(last, cluster.read(0, "k0"));
      long self = cluster.initialMembers().get(0).id();
      assertEquals(List.of(self), ids(survivor));
      assertEquals(++revision, cluster.putSync(0, "k0", "alone"));

      // A removed member that restarts is ignored, and stops once it learns of its removal.
      int other = leader == 1 ? 1 : 2;
      cluster.start(other);
      cluster.awaitFenced(other);
      assertEquals(++revision, cluster.putSync(0, "k0", "still alone"));

      // The survivor restarts with its original flags.
      cluster.stop(0);
      cluster.start(0);
      assertEquals("still alone", cluster.read(0, "k0"));
      assertEquals(List.of(self), ids(cluster.member(0)));
      assertMemberCanJoin(cluster, revision);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** The removed members elect a leader with a higher term while the survivor is down. */
  @Test
  void oldClusterCannotReclaimSurvivor() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      long revision = cluster.putSync(0, "k", "before");
      for (int i = 0; i < 3; i++) {
        cluster.awaitRevision(i, revision);
      }
      for (int i = 0; i < 3; i++) {
        cluster.abort(i);
      }
      assertTrue(cluster.forceNewCluster(0).awaitReady(READY));
      assertEquals(revision + 1, cluster.putSync(0, "k", "alone"));
      long term = cluster.member(0).statusReporter().status().term();
      cluster.stop(0);

      cluster.start(1);
      cluster.start(2);
      while (cluster.member(cluster.awaitLeader(0)).statusReporter().status().term() <= term + 1) {
        int leader = cluster.awaitLeader(0);
        cluster.stop(leader);
        cluster.start(leader);
      }
      int leader = cluster.awaitLeader(0);
      assertEquals(revision + 1, cluster.putSync(leader, "k", "among themselves"));
      assertTrue(cluster.start(0).awaitReady(READY));
      cluster.awaitFenced(1, 2);

      assertEquals(revision + 2, cluster.putSync(0, "k", "still alone"));
      assertEquals("still alone", cluster.read(0, "k"));
      assertEquals(term + 1, cluster.member(0).statusReporter().status().term());
      assertEquals(List.of(cluster.initialMembers().get(0).id()), ids(cluster.member(0)));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** Joins a member that has an empty log and was not one of the initial members. */
  private static void assertMemberCanJoin(TestCluster cluster, long revision) throws Exception {
    PeerInfo newMember = cluster.allocateMember(0xB0);
    Command add =
        MemberChanges.add(
            Member.newBuilder()
                .setID(newMember.id())
                .addPeerURLs(newMember.peerUrls().get(0).toString())
                .build(),
            true,
            1);
    RaftMember first = cluster.member(0);
    assertEquals(Optional.empty(), first.proposals().propose(add).join().failure());
    RaftMember second = cluster.join(newMember, cluster.initialMembers().subList(0, 1));
    assertTrue(second.awaitReady(READY));
    assertEquals(revision + 1, cluster.putSync(3, "k0", "two"));
    cluster.awaitRevision(0, revision + 1);
    assertEquals(cluster.kvHash(0), cluster.kvHash(3));
  }

  /** An interrupted attempt can be repeated. */
  @Test
  void isIdempotent() throws Exception {
    RaftLimits small = ClusterSnapshotTest.SMALL_LIMITS;
    try (TestCluster cluster = new TestCluster(directory, 3, small).startAll()) {
      ByteString value = ByteString.copyFrom(new byte[4 << 10]);
      long revision = 0;
      for (int n = 0; n < 60; n++) {
        revision =
            TestCluster.revision(cluster.put(0, "k" + n % 9, value).get(20, TimeUnit.SECONDS));
      }
      cluster.awaitRevision(1, revision);
      for (int i = 0; i < 3; i++) {
        cluster.abort(i);
      }
      RaftMemberConfig flags = cluster.initialMemberConfig(1);
      TestCluster.force(flags);
      assertTrue(cluster.forceNewCluster(1).awaitReady(READY));
      assertEquals(++revision, cluster.putSync(1, "k", "1"));
      cluster.abort(1);
      assertTrue(cluster.forceNewCluster(1).awaitReady(READY));
      assertEquals("1", cluster.read(1, "k"));
      assertEquals(++revision, cluster.putSync(1, "k", "2"));
      try (ReadView view = cluster.member(1).store().view()) {
        assertEquals(List.of(), MemberTable.initialMembers(view));
        assertTrue(MemberTable.isRemoved(view, cluster.initialMembers().get(0).id()));
        assertTrue(MemberTable.isRemoved(view, cluster.initialMembers().get(2).id()));
      }
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void logsThatRepeatedAttemptAppliedNothing() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(ForceNewCluster.class);
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.start();
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      cluster.abort(0);
      RaftMemberConfig flags = cluster.initialMemberConfig(0);
      TestCluster.force(flags);
      logger.addAppender(appender);
      TestCluster.force(flags);
      assertEquals(
          List.of(
              flags.name()
                  + ": forced a new single-member cluster; applied 0 more log entries, removed"
                  + " members: []"),
          appender.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
    } finally {
      logger.detachAppender(appender);
    }
  }

  /** Simulates a power failure: the segment has its full length, but one page was never written. */
  @Test
  void dropsTornRecord() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long revision = cluster.putSync(0, "k", "whole");
      TornWriteTest.simulateTornWrite(cluster, "last");

      assertTrue(cluster.forceNewCluster(0).awaitReady(READY));
      assertEquals("whole", cluster.read(0, "k"));
      assertNull(cluster.read(0, "last"));
      assertEquals(revision + 1, cluster.putSync(0, "k", "alone"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void removedMemberCannotForceANewCluster() throws Exception {
    // The removal needs the member's acknowledgement, so it hears of the commit.
    try (TestCluster cluster = new TestCluster(directory, 2).startAll()) {
      RaftMemberConfig flags = cluster.initialMemberConfig(1);
      ClusterMembershipTest.applyChange(
          cluster.member(0), MemberChanges.remove(flags.memberId(), false));
      TestCluster.await(
          "the removal", () -> TestCluster.memberTable(cluster.member(1)).size() == 1);
      cluster.stop(1);
      assertEquals(
          "member %x has been permanently removed from the cluster".formatted(flags.memberId()),
          assertThrows(IOException.class, () -> TestCluster.force(flags)).getMessage());
      assertEquals(flags.directory(), cluster.metadata(1).get().directory());
    }
  }

  @Test
  void survivorOutlastsItsOwnUncommittedRemoval() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2).startAll()) {
      int leader = cluster.awaitLeader(-1);
      long revision = cluster.putSync(leader, "k", "v");
      RaftMember survivor = cluster.member(leader);
      long id = cluster.initialMembers().get(leader).id();
      cluster.isolate(leader);
      var unused = survivor.proposals().propose(MemberChanges.remove(id, false));
      TestCluster.await("the entry", () -> !survivor.log().group().unappliedChanges().isEmpty());
      List.of(0, 1).forEach(cluster::abort);

      assertTrue(cluster.forceNewCluster(leader).awaitReady(READY));

      assertEquals(List.of(id), ids(cluster.member(leader)));
      assertEquals(revision + 1, cluster.putSync(leader, "k", "alone"));
    }
  }

  @Test
  void ignoresEmptyDirectory() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      RaftMemberConfig flags = cluster.initialMemberConfig(0);
      assertEquals(flags, TestCluster.force(flags));
    }
  }

  @Test
  void failsWhileMemberIsRunning() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      RaftMemberConfig flags = cluster.initialMemberConfig(0);
      assertThrows(IOException.class, () -> TestCluster.force(flags));
      cluster.putSync(0, "k", "undisturbed");
      assertEquals("undisturbed", cluster.read(0, "k"));
    }
  }

  private static List<Long> ids(RaftMember member) {
    return new ArrayList<>(TestCluster.memberTable(member).stream().map(Member::getID).toList());
  }
}
