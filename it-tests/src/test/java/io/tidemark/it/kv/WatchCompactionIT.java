package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests watches that start below, at and above the compact revision, on each member. */
@Tag("kv")
class WatchCompactionIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;
  private static long deleteRevision;
  private static long lastRevision;

  /** Starts a cluster and compacts it at the revision of a delete. */
  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
    MemberClient client = cluster.client(0);
    client.put("a", "1").orThrow();
    client.put("b", "1").orThrow();
    deleteRevision = client.delete("a").orThrow().getHeader().getRevision();
    lastRevision = client.put("b", "2").orThrow().getHeader().getRevision();
    client.compact(deleteRevision).orThrow();
    for (MemberClient member : cluster.clients()) {
      Await.until(
          "the compaction on every member",
          WatchProbe.DEFAULT_TIMEOUT,
          () -> !ReplicaStates.isReadableLocally(member, deleteRevision - 1));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watchBelowCompactRevisionIsCreatedThenCanceled(int member) {
    try (WatchProbe probe = cluster.client(member).watch()) {
      probe.create("a", "", 2).create("b", "", 0);
      assertEquals(0, probe.awaitCreated(0).getWatchId());
      WatchResponse cancel = probe.await("cancel", WatchResponse::getCanceled);
      assertEquals(0, cancel.getWatchId());
      assertEquals(deleteRevision, cancel.getCompactRevision());
      assertEquals("", cancel.getCancelReason());
      assertEquals(0, cancel.getEventsCount());
      if (cluster.product() == Product.TIDEMARK) {
        assertEquals(
            probe.responses().get(0).getHeader().getRevision(), cancel.getHeader().getRevision());
      }
      assertEquals(1, probe.awaitCreated(1).getWatchId());
    }
  }

  /**
   * Covers etcd issue 18089, in which compaction dropped the delete event at the compact revision.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watchAtCompactRevisionDeliversDelete(int member) {
    assertDeliversDelete(member);
  }

  /** Covers etcd issue 19179: the delete event must also be delivered after a member restart. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watchAtCompactRevisionDeliversDeleteAfterRestart(int member) {
    cluster.kill(member);
    cluster.restart(member);
    assertDeliversDelete(member);
  }

  private static void assertDeliversDelete(int member) {
    try (WatchProbe probe = cluster.client(member).watch()) {
      probe.create("", "\0", deleteRevision);
      List<Event> events = probe.awaitEvents(0, 2);
      assertEquals(Event.EventType.DELETE, events.get(0).getType());
      assertEquals("a", events.get(0).getKv().getKey().toStringUtf8());
      assertEquals(deleteRevision, events.get(0).getKv().getModRevision());
      assertEquals(lastRevision, events.get(1).getKv().getModRevision());
    }
  }

  /** Covers etcd issue 17529: no compacted watch may stall silently or be cancelled twice. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void everyCompactedWatchIsCanceledExactlyOnce(int member) {
    int watches = 600;
    try (WatchProbe probe = cluster.client(member).watch()) {
      for (int i = 0; i < watches; i++) {
        probe.create("a", "", 2);
      }
      probe.awaitState(
          "a cancel response for each watch",
          all -> cancelCount(all) >= watches ? all : null,
          WatchProbe.DEFAULT_TIMEOUT);
      probe.create("b", "", 0);
      probe.awaitCreated(watches);
      List<Long> canceledIds =
          probe.responses().stream()
              .filter(WatchResponse::getCanceled)
              .map(WatchResponse::getWatchId)
              .sorted()
              .collect(Collectors.toList());
      assertEquals(IntStream.range(0, watches).mapToObj(i -> (long) i).toList(), canceledIds);
    }
  }

  private static long cancelCount(List<WatchResponse> responses) {
    return responses.stream().filter(WatchResponse::getCanceled).count();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void futureWatchIsSilentUntilItsRevision(int member) {
    MemberClient client = cluster.client(member);
    long now = client.get("b").orThrow().getHeader().getRevision();
    try (WatchProbe probe = client.watch()) {
      probe.create("future", "", now + 3);
      probe.awaitCreated(0);
      client.put("future", "1").orThrow();
      client.put("future", "2").orThrow();
      client.put("future", "3").orThrow();
      Event first = probe.awaitEvents(0, 1).get(0);
      assertEquals("3", first.getKv().getValue().toStringUtf8());
      assertEquals(now + 3, first.getKv().getModRevision());
      assertNotEquals(0, probe.responses().get(0).getHeader().getRevision());
    }
  }
}
