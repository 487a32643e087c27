package io.tidemark.member.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.member.RaftMember;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.store.ClusterSnapshotTest;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.lease.LeaseReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests lease renewal through every member, expiry by the leader, and lease state after a leader
 * change.
 */
@Tag("slow")
class ClusterLeaseTest {
  @TempDir Path directory;

  private static void grant(TestCluster cluster, int i, long id, long ttl) throws Exception {
    ProposalResult result =
        cluster
            .member(i)
            .proposals()
            .propose(
                Command.of(m ->
                    m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build())))
            .get(20, TimeUnit.SECONDS);
    assertInstanceOf(ProposalResult.Applied.class, result);
  }

  private static void putLeased(TestCluster cluster, int i, String key, long lease)
      throws Exception {
    PutRequest put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease).build();
    TestCluster.revision(
        cluster.member(i).proposals().propose(Command.put(put)).get(20, TimeUnit.SECONDS));
  }

  private static boolean leaseExists(TestCluster cluster, int i, long id) {
    try (ReadView view = cluster.member(i).store().view()) {
      return LeaseReader.find(view, id) != null;
    }
  }

  @Test
  void renewalsThroughAllMembersNeedNoLogEntry() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      for (long id = 1; id <= 300; id++) {
        grant(cluster, (int) (id % 3), id, 60);
      }
      long before = cluster.committedIndex(leader);
      List<CompletableFuture<LeaseResult>> renewals = new ArrayList<>();
      for (int round = 0; round < 10; round++) {
        for (long id = 1; id <= 301; id++) {
          renewals.add(cluster.member((int) (id % 3)).leases().keepAlives().request(id));
        }
      }
      for (int n = 0; n < renewals.size(); n++) {
        long expected = n % 301 == 300 ? 0 : 60_000;
        assertEquals(new LeaseResult.Ttl(expected), renewals.get(n).get(20, TimeUnit.SECONDS));
      }
      assertEquals(before, cluster.committedIndex(leader));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** With one put per entry and one entry in flight, the last put is thousands of fsyncs away. */
  @Test
  void renewalBypassesQueuedPuts() throws Exception {
    RaftLimits narrow =
        new RaftLimits(16 << 20, 1 << 20, 1, 192 << 20, 192 << 20, 0, 0, 1 << 10, 1 << 10);
    try (TestCluster cluster = new TestCluster(directory, 3, narrow).startAll()) {
      int follower = (cluster.awaitLeader(-1) + 1) % 3;
      grant(cluster, follower, 7, 60);
      ByteString value = ByteString.copyFrom(new byte[1 << 10]);
      List<CompletableFuture<ProposalResult>> puts =
          Stream.generate(() -> cluster.put(follower, "k", value)).limit(3_000).toList();
      assertEquals(
          new LeaseResult.Ttl(60_000),
          cluster.member(follower).leases().keepAlives().request(7).get(20, TimeUnit.SECONDS));
      assertFalse(puts.get(puts.size() - 1).isDone());
    }
  }

  @Test
  void expiresLeaseAndKeysOnAllMembersAfterElection() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.awaitLeader(-1);
      long granted = System.nanoTime();
      grant(cluster, leader, 7, 3);
      putLeased(cluster, (leader + 1) % 3, "k", 7);
      cluster.stop(leader);
      int next = cluster.awaitLeader(leader);
      cluster.awaitRevision(next, 2);
      TestCluster.await("the lease to expire", () -> !leaseExists(cluster, next, 7));
      long livedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - granted);
      assertTrue(livedMillis >= 2_900, "the lease expired after " + livedMillis + " ms");
      for (RaftMember member : cluster.runningMembers()) {
        cluster.awaitRevision(next, 3);
        TestCluster.await("the key to be deleted", () -> member.store().revision() == 3);
      }
      assertEquals(
          new LeaseResult.Ttl(0),
          cluster.member(next).leases().keepAlives().request(7).get(20, TimeUnit.SECONDS));
    }
  }

  @Test
  void aRestartedMemberStillHasItsLeases() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      grant(cluster, 0, 7, 3600);
      cluster.stop(0);
      cluster.start(0);
      assertEquals(
          new LeaseResult.Ttl(3_600_000),
          cluster.member(0).leases().keepAlives().request(7).get(20, TimeUnit.SECONDS));
    }
  }

  /** The new leader received the leases in a snapshot and never had them in its log. */
  @Test
  void leaderRestoredFromSnapshotGrantsTheFullTtlAndExpiresLeases() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, ClusterSnapshotTest.SMALL_LIMITS).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      cluster.stop(follower);
      long grantNanos = System.nanoTime();
      grant(cluster, leader, 7, 600);
      grant(cluster, leader, 8, 8);
      ClusterSnapshotTest.writeCheckpoints(cluster, leader, 2);
      long last = cluster.putSync(leader, "last", "l");
      cluster.start(follower);
      cluster.awaitRevision(follower, last);
      TestCluster.await(
          "the snapshot to be installed",
          () -> cluster.counter(follower, "tidemark_snapshot_installs_total") == 1);
      long moveNanos = System.nanoTime();
      cluster.moveLeaderTo(follower);
      LeaseResult result = cluster.member(leader).leases().timesToLive().request(7).get();
      long left = assertInstanceOf(LeaseResult.Ttl.class, result).millis();
      long passed = 1 + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - moveNanos);
      assertTrue(left >= 600_000 - passed, left + " ms left after " + passed);
      assumeTrue(
          leaseExists(cluster, follower, 8),
          "the short lease expired too early for the rest of the test");
      TestCluster.await("the short lease to expire", () -> !leaseExists(cluster, follower, 8));
      assertTrue(System.nanoTime() - grantNanos >= TimeUnit.SECONDS.toNanos(8));
    }
  }

  /**
   * A concurrent renewal and revoke may take effect in either order. As in etcd 3.7, the leader
   * renews from memory, so a renewal finds no lease once the leader has applied the revoke.
   */
  @Test
  void renewalDoesNotResurrectRevokedLease() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      for (int id = 1; id <= 30; id++) {
        int revoking = id % 3;
        RaftMember renewing = cluster.member(id / 3 % 3);
        grant(cluster, revoking, id, 60);
        putLeased(cluster, revoking, "k", id);
        CompletableFuture<LeaseResult> before = renewing.leases().keepAlives().request(id);
        var revocation = LeaseRevokeRequest.newBuilder().setID(id);
        CompletableFuture<ProposalResult> revoked =
            cluster
                .member(revoking)
                .proposals()
                .propose(Command.of(m -> m.setLeaseRevoke(revocation)));
        CompletableFuture<LeaseResult> concurrent = renewing.leases().keepAlives().request(id);
        assertInstanceOf(ProposalResult.Applied.class, revoked.get(20, TimeUnit.SECONDS));
        for (int i = 0; i < 3; i++) {
          cluster.committedIndex(i);
        }
        CompletableFuture<LeaseResult> after = renewing.leases().keepAlives().request(id);
        for (CompletableFuture<LeaseResult> racing : List.of(before, concurrent)) {
          LeaseResult result = racing.get(20, TimeUnit.SECONDS);
          long ttl = assertInstanceOf(LeaseResult.Ttl.class, result).millis();
          assertTrue(ttl == 60_000 || ttl == 0, result::toString);
        }
        assertEquals(new LeaseResult.Ttl(0), after.get(20, TimeUnit.SECONDS));
        for (int i = 0; i < 3; i++) {
          cluster.committedIndex(i);
          assertFalse(leaseExists(cluster, i, id));
          assertEquals(1 + 2L * id, cluster.member(i).store().revision());
        }
      }
    }
  }

  @Test
  void withoutALeaderARenewalFails() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      grant(cluster, 0, 7, 3600);
      cluster.stop(1);
      cluster.stop(2);
      LeaseResult result =
          cluster.member(0).leases().keepAlives().request(7).get(20, TimeUnit.SECONDS);
      LeaseResult.Failed failed = assertInstanceOf(LeaseResult.Failed.class, result);
      assertTrue(
          List.of(EtcdError.NO_LEADER, EtcdError.TIMEOUT).contains(failed.error()),
          failed.toString());
      assertTrue(leaseExists(cluster, 0, 7));
    }
  }
}
