package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that the corruption check raises a CORRUPT alarm for a member whose data has diverged, and
 * never for consistent members.
 */
@Tag("chaos")
class CorruptMemberIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int SIGTERM_EXIT_CODE = 0;
  private static final String HASH_CHECK_PASSED = "successfully checked hash on whole cluster";

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void corruptValueRaisesAlarmAfterCompaction() throws Exception {
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(3)
                .flags(
                    "--compact-hash-check-time=200ms",
                    "--corrupt-check-time=500ms",
                    "--auto-compaction-retention=1s"));
    assertNoAlarmUnderWritesAndCompactions(cluster);

    int leader = cluster.awaitLeader();
    int corrupted = cluster.otherThan(leader);
    MemberProcess process = cluster.member(corrupted);
    stop(process);
    StoreCorruptor.flipBit(process.spec().dataDir(), "k7");
    cluster.restart(corrupted);

    long id = cluster.client(corrupted).status().orThrow().getHeader().getMemberId();
    List<AlarmMember> expectedAlarms =
        List.of(AlarmMember.newBuilder().setMemberID(id).setAlarm(AlarmType.CORRUPT).build());
    for (MemberClient client : cluster.clients()) {
      Await.until("the CORRUPT alarm", TIMEOUT, () -> !alarms(client).isEmpty());
      assertEquals(expectedAlarms, alarms(client));
      assertEquals("DATA_LOSS etcdserver: corrupt cluster", client.put("more", "x").describe());
    }
    assertInitialCorruptCheckFails(process);
  }

  private static void assertNoAlarmUnderWritesAndCompactions(ProcessCluster cluster) {
    MemberProcess leader = cluster.member(cluster.awaitLeader());
    Await.until(
        "hash checks to pass under write load",
        TIMEOUT,
        () -> {
          for (int i = 0; i < 30; i++) {
            cluster.client(i % 3).put("k" + i, "value " + i).orThrow();
          }
          return leader.output().lines().stream().filter(l -> l.contains(HASH_CHECK_PASSED)).count()
              > 5;
        });
    for (int comparable = 0; comparable < 10; ) {
      comparable += compareHashes(cluster, cluster.client(0).put("k0", "x").orThrow()) ? 1 : 0;
    }
    for (MemberClient client : cluster.clients()) {
      assertEquals(List.of(), alarms(client));
    }
    assertTrue(cluster.metrics(0).get("etcd_debugging_mvcc_compact_revision") > 0);
  }

  /**
   * Asserts that the members' KV hashes are equal. Returns false if the hashes are not comparable
   * because the compact revisions differ.
   */
  private static boolean compareHashes(ProcessCluster cluster, PutResponse newest) {
    long revision = newest.getHeader().getRevision();
    Set<Long> compacted = new HashSet<>();
    Set<Integer> hashes = new HashSet<>();
    for (MemberClient client : cluster.clients()) {
      Await.until(
          "the member to catch up", TIMEOUT, () -> ReplicaStates.localRevision(client) >= revision);
      CallResult<HashKVResponse> response = client.hashKv(revision);
      compacted.add(
          response.isSuccess() ? response.orThrow().getCompactRevision() : Long.MAX_VALUE);
      hashes.add(response.isSuccess() ? response.orThrow().getHash() : 0);
    }
    assertTrue(compacted.size() > 1 || hashes.size() == 1, () -> revision + ": " + hashes);
    return compacted.size() == 1;
  }

  private static void assertInitialCorruptCheckFails(MemberProcess process) {
    stop(process);
    List<String> flags = new ArrayList<>(process.spec().flags());
    flags.add("--initial-corrupt-check=true");
    process.setSpec(process.spec().withInitialCluster(process.spec().initialCluster(), flags));
    process.start();
    assertEquals(1, process.awaitExit(TIMEOUT));
    assertTrue(
        process.recentOutput().contains("found data inconsistency with peers"),
        process.recentOutput());
  }

  /** Stops the member gracefully, so that its store is flushed to disk. */
  private static void stop(MemberProcess process) {
    process.terminate();
    assertEquals(SIGTERM_EXIT_CODE, process.awaitExit(TIMEOUT));
  }

  private static List<AlarmMember> alarms(MemberClient client) {
    return client.alarm(AlarmRequest.getDefaultInstance()).orThrow().getAlarmsList();
  }
}
