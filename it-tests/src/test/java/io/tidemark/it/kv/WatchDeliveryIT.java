package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the delivery of live and historical events on each member, checked against the event log.
 */
@Tag("kv")
class WatchDeliveryIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static final Duration TIMEOUT = WatchProbe.DEFAULT_TIMEOUT;

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
    cluster.client(0).put("key0", "before").orThrow();
  }

  /** Returns watch requests that vary in key range, start revision, filters and {@code prev_kv}. */
  private static List<WatchCreateRequest> watchVariants(long pastRevision) {
    return List.of(
        WatchProbe.request("key1", "", 0).setPrevKv(true).build(),
        WatchProbe.request("key", "kez", 0).build(),
        WatchProbe.request("key2", "key4", pastRevision).setPrevKv(true).build(),
        WatchProbe.request("key3", "\0", 2)
            .addFilters(WatchCreateRequest.FilterType.NODELETE)
            .build(),
        WatchProbe.request("", "\0", 2)
            .addFilters(WatchCreateRequest.FilterType.NOPUT)
            .setPrevKv(true)
            .build(),
        WatchProbe.request("key0", "", pastRevision + 20).build(),
        ReplicaStates.watchAllFrom(2));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void deliversToEveryKindOfWatchOnOneStream(int member) {
    try (WatchProbe probe = cluster.client(member).watch();
        KvWorkload load =
            KvWorkload.start("shape" + member + "-", cluster.clients(), 3, 5, member)) {
      load.awaitChanges(50, TIMEOUT);
      List<WatchCreateRequest> requests = watchVariants(currentRevision());
      for (int i = 0; i < requests.size(); i++) {
        probe.create(requests.get(i));
        assertEquals(i, probe.awaitCreated(i).getWatchId());
      }
      load.awaitChanges(100, TIMEOUT);
      load.stop();
      assertAllDelivered(probe, requests);
    }
  }

  private static void assertAllDelivered(WatchProbe probe, List<WatchCreateRequest> requests) {
    long end = cluster.client(0).put("key1", "last").orThrow().getHeader().getRevision();
    for (String key : List.of("key0", "key2", "key3")) {
      cluster.client(0).delete(key);
      end = cluster.client(0).put(key, "last").orThrow().getHeader().getRevision();
    }
    int watchAllId = requests.size() - 1;
    probe.awaitRevision(watchAllId, end);
    EventLog log = new EventLog(ReplicaStates.history(cluster.client(0), end));
    for (int i = 0; i < requests.size(); i++) {
      long expectedRevision = lastExpectedRevision(log, requests.get(i), end);
      if (expectedRevision > 0) {
        probe.awaitRevision(i, expectedRevision);
      }
      HistoryAssertions.assertWatch(log, requests.get(i), i, probe, end);
    }
  }

  /**
   * Returns the revision of the last event that the watch must deliver, or 0 if there is none.
   * Applies the same rules as the watch checker.
   */
  private static long lastExpectedRevision(EventLog log, WatchCreateRequest request, long end) {
    boolean deletesOnly = request.getFiltersList().contains(WatchCreateRequest.FilterType.NOPUT);
    boolean putsOnly = request.getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE);
    return log.events().stream()
        .filter(event -> !(deletesOnly && event.getType() == Event.EventType.PUT))
        .filter(event -> !(putsOnly && event.getType() == Event.EventType.DELETE))
        .filter(event -> covers(request, event.getKv().getKey().toStringUtf8()))
        .mapToLong(event -> event.getKv().getModRevision())
        .filter(revision -> revision >= request.getStartRevision() && revision <= end)
        .max()
        .orElse(0);
  }

  private static boolean covers(WatchCreateRequest request, String key) {
    String from = request.getKey().toStringUtf8();
    String to = request.getRangeEnd().toStringUtf8();
    if (to.isEmpty()) {
      return key.equals(from);
    }
    return key.compareTo(from) >= 0 && (to.equals("\0") || key.compareTo(to) < 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void progressNotificationsUnderWrites(int member) {
    WatchCreateRequest request = ReplicaStates.watchAllFrom(2);
    try (WatchProbe probe = cluster.client(member).watch();
        KvWorkload load =
            KvWorkload.start("mark" + member + "-", cluster.clients(), 3, 5, member)) {
      probe.create(request).create("key1", "", 0);
      probe.awaitCreated(1);
      probe.awaitRevision(0, currentRevision());
      for (int n = 1; n <= 10; n++) {
        awaitProgressNotifications(probe, n);
      }
      load.stop();
      long end = cluster.client(0).put("key1", "marked").orThrow().getHeader().getRevision();
      probe.awaitRevision(0, end);
      EventLog log = new EventLog(ReplicaStates.history(cluster.client(0), end));
      HistoryAssertions.assertWatch(log, request, 0, probe, end);
    }
  }

  /**
   * Repeats the progress request, as real clients do, until {@code count} stream-wide progress
   * notifications have arrived.
   */
  private static void awaitProgressNotifications(WatchProbe probe, int count) {
    Await.until(
        count + " stream-wide progress notifications",
        TIMEOUT,
        () -> {
          probe.requestProgress();
          return probe.responses().stream().filter(r -> r.getWatchId() == -1).count() >= count;
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void progressOnIdleStreamReportsCurrentRevision(int member) {
    MemberClient client = cluster.client(member);
    long newest = client.put("quiet", "1").orThrow().getHeader().getRevision();
    try (WatchProbe probe = client.watch()) {
      probe.create("quiet", "", 0);
      probe.awaitCreated(0);
      awaitProgressNotifications(probe, 1);
      WatchResponse progressNotify =
          probe.await("progress notification", r -> r.getWatchId() == -1);
      assertEquals(newest, progressNotify.getHeader().getRevision());
      assertEquals(0, progressNotify.getEventsCount());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void watchFromNowStartsAfterEveryAcknowledgedPut(int member) {
    MemberClient client = cluster.client(member);
    try (WatchProbe probe = client.watch()) {
      for (int id = 0; id < 30; id++) {
        String key = "now" + member + "-" + id;
        long putRevision = client.put(key, "before").orThrow().getHeader().getRevision();
        probe.create(key, "", 0);
        assertEquals(putRevision, probe.awaitCreated(id).getHeader().getRevision());
        client.put(key, "after").orThrow();
        assertEquals(putRevision + 1, probe.awaitEvents(id, 1).get(0).getKv().getModRevision());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void rejectedCreateDoesNotAffectStream(int member) {
    try (WatchProbe probe = cluster.client(member).watch()) {
      probe.create("refused", "", 0);
      assertEquals(0, probe.awaitCreated(0).getWatchId());
      probe.create("b", "a", 0);
      assertRejected(probe.awaitCreated(1), "mvcc: watcher range is empty");
      probe.create(WatchProbe.request("b", "", 0).setWatchId(7).build());
      assertEquals(7, probe.awaitCreated(2).getWatchId());
      probe.create(WatchProbe.request("b", "", 0).setWatchId(7).build());
      assertRejected(probe.awaitCreated(3), "mvcc: duplicate watch ID provided on the WatchStream");
      probe.create("b", "", -1);
      assertRejected(
          probe.awaitCreated(4), "etcdserver: mvcc: required revision has been compacted");
      cluster.client(0).put("refused", "1").orThrow();
      assertEquals("refused", probe.awaitEvents(0, 1).get(0).getKv().getKey().toStringUtf8());
    }
  }

  private static void assertRejected(WatchResponse response, String reason) {
    assertEquals(-1, response.getWatchId());
    assertEquals(reason, response.getCancelReason());
    assertEquals(true, response.getCanceled());
    assertEquals(0, response.getCompactRevision());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void canceledWatchIsSilentAndItsIdIsReusable(int member) {
    // A linearizable read ensures that this member has applied the previous test case's puts.
    cluster.client(member).get("gone").orThrow();
    try (WatchProbe probe = cluster.client(member).watch()) {
      probe.create(WatchProbe.request("gone", "", 0).setWatchId(5).build());
      probe.create(WatchProbe.request("stays", "", 0).setWatchId(6).build());
      probe.awaitCreated(1);
      probe.cancel(99).cancel(5);
      WatchResponse canceled = probe.await("cancel", WatchResponse::getCanceled);
      assertEquals(5, canceled.getWatchId());
      assertEquals("", canceled.getCancelReason());
      assertEquals(0, canceled.getCompactRevision());
      cluster.client(0).put("gone", "1").orThrow();
      cluster.client(0).put("stays", "1").orThrow();
      probe.awaitEvents(6, 1);
      assertEquals(List.of(), probe.events(5));
      probe.create(WatchProbe.request("again", "", 0).setWatchId(5).build());
      probe.awaitCreated(2);
      cluster.client(0).put("gone", "2").orThrow();
      cluster.client(0).put("again", "1").orThrow();
      assertEquals("again", probe.awaitEvents(5, 1).get(0).getKv().getKey().toStringUtf8());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void halfCloseDoesNotEndTheWatch(int member) {
    try (WatchProbe probe = cluster.client(member).watch()) {
      probe.create("half", "", 0);
      probe.awaitCreated(0);
      probe.halfClose();
      cluster.client(0).put("half", "1").orThrow();
      assertEquals("1", probe.awaitEvents(0, 1).get(0).getKv().getValue().toStringUtf8());
      assertFalse(probe.hasEnded());
    }
  }

  private static long currentRevision() {
    return cluster.client(0).get("key0").orThrow().getHeader().getRevision();
  }
}
