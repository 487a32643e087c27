package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.WatchChecker;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the Kubernetes list-watch pattern against every member: paginated lists, watches with {@code
 * prev_kv}, compare-and-swap writes, progress requests, compaction, and a relist when a watch's
 * revision has been compacted.
 */
class ListWatchIT {
  private static final String PREFIX = "/registry/pods/";
  private static final int OBJECTS = 1_203;
  private static final int ROUNDS = 2;
  private static final int TXN_OPERATIONS = 100;
  private static final int PROGRESS_NOTIFICATIONS = 10;
  private static final long PROGRESS_MILLIS = 100;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  private final List<ListWatchReflector> caches = new ArrayList<>();

  private Duration timeout = Duration.ofSeconds(30);

  @Tag("kv")
  @Test
  void cachesEqualTheStoreUnderWritesAndCompaction() {
    listWatch(Duration.ofSeconds(1));
  }

  /**
   * Uses a longer compaction interval, closer to that of Kubernetes. Waits for up to eight
   * compactions.
   */
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  @Test
  void cachesEqualTheStoreUnderWritesAndRareCompaction() {
    timeout = Duration.ofSeconds(120);
    listWatch(Duration.ofSeconds(30));
  }

  private void listWatch(Duration compactionInterval) {
    ProcessCluster cluster = clustersExtension.startEmbedded(ClusterSpec.of(3));
    WatchProbe historyWatch =
        clustersExtension.register(cluster.client(0).watch()).create(ReplicaStates.watchAllFrom(1));
    createAll(cluster.client(0));
    CompactionDriver compactionDriver = new CompactionDriver(cluster.client(1), historyWatch);
    for (MemberClient member : cluster.clients()) {
      caches.add(clustersExtension.register(new ListWatchReflector(member, PREFIX)));
    }
    ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(2);
    List<CompareAndSwapWriters.Change> changes;
    try (CompareAndSwapWriters writers =
        CompareAndSwapWriters.start(PREFIX, OBJECTS, cluster.clients())) {
      scheduler.scheduleWithFixedDelay(
          () -> caches.forEach(ListWatchReflector::requestProgress),
          PROGRESS_MILLIS,
          PROGRESS_MILLIS,
          TimeUnit.MILLISECONDS);
      scheduler.scheduleWithFixedDelay(
          compactionDriver::tick, 0, compactionInterval.toMillis(), TimeUnit.MILLISECONDS);
      for (int round = 0; round < ROUNDS; round++) {
        caches.forEach(ListWatchIT::listAndWatch);
        caches.forEach(cache -> awaitProgressAndCompaction(cache, compactionDriver));
        caches.forEach(ListWatchReflector::disconnect);
        for (int i = 0; i < caches.size(); i++) {
          resumeAfterCompaction(caches.get(i), cluster.client(i), compactionDriver);
        }
      }
      caches.forEach(ListWatchIT::listAndWatch);
      changes = writers.stop();
    } finally {
      scheduler.shutdownNow();
    }
    assertEquals("", compactionDriver.lastError());
    long end = writeLastKeyAndDrain(cluster.client(0));
    historyWatch.awaitRevision(0, end);
    EventLog log = new EventLog(historyWatch.events(0));
    assertEquals(List.of(), log.violations());
    assertComparisonsHeld(log, changes);
    for (ListWatchReflector cache : caches) {
      assertMatchesLog(cache, log, end);
    }
    for (MemberClient member : cluster.clients()) {
      assertEquals(caches.get(0).objects(), readAll(member, end));
    }
  }

  private static void createAll(MemberClient member) {
    for (int from = 0; from < OBJECTS; from += TXN_OPERATIONS) {
      TxnRequest.Builder create = TxnRequest.newBuilder();
      for (int i = from; i < Math.min(from + TXN_OPERATIONS, OBJECTS); i++) {
        ByteString key = CompareAndSwapWriters.key(PREFIX, i);
        create.mergeFrom(
            CompareAndSwapWriters.compareAndSwap(key, 0, CompareAndSwapWriters.put(key, (byte) 0)));
      }
      assertTrue(
          member.txn(create.build()).orThrow().getSucceeded(), "the objects must not exist yet");
    }
  }

  private static void listAndWatch(ListWatchReflector cache) {
    cache.list();
    cache.watch();
  }

  /**
   * Waits for progress notifications and for a compaction past the listed revision. Compaction does
   * not affect a synced watch; a lagging watch is cancelled, and its cache relists.
   */
  private void awaitProgressAndCompaction(
      ListWatchReflector cache, CompactionDriver compactionDriver) {
    Await.until(
        PROGRESS_NOTIFICATIONS
            + " progress notifications and a compaction past the listed revision",
        timeout,
        () -> {
          listAgainIfCanceled(cache);
          return progressNotifyCount(cache.responses()) >= PROGRESS_NOTIFICATIONS
              && compactionDriver.compactRevision() > cache.revision();
        });
  }

  private static void listAgainIfCanceled(ListWatchReflector cache) {
    if (cache.isCanceled()) {
      cache.disconnect();
      listAndWatch(cache);
    }
  }

  private static long progressNotifyCount(List<WatchResponse> responses) {
    return responses.stream().filter(response -> response.getWatchId() == -1).count();
  }

  /**
   * Resumes the watch after its start revision has been compacted, and asserts that it is
   * cancelled.
   */
  private void resumeAfterCompaction(
      ListWatchReflector cache, MemberClient member, CompactionDriver compactionDriver) {
    long needed = cache.revision() + 1;
    Await.until(
        "compaction of the cache's next revision",
        timeout,
        () ->
            compactionDriver.compactRevision() > needed
                && !ReplicaStates.isReadableLocally(member, needed));
    cache.watch();
    Await.until("the watch to be cancelled", timeout, cache::isCanceled);
    WatchResponse cancel =
        cache.responses().stream().filter(WatchResponse::getCanceled).findFirst().orElseThrow();
    assertTrue(cancel.getCompactRevision() > needed, cancel::toString);
    assertEquals("", cancel.getCancelReason());
    cache.disconnect();
    assertEquals(needed - 1, cache.revision());
  }

  /** Writes a final key, waits until every cache has seen it, and returns its revision. */
  private long writeLastKeyAndDrain(MemberClient member) {
    long end = member.put(PREFIX + "last", "").orThrow().getHeader().getRevision();
    for (ListWatchReflector cache : caches) {
      Await.until(
          "the last event",
          timeout,
          () -> {
            listAgainIfCanceled(cache);
            return cache.revision() >= end || lastEventRevision(cache.responses()) >= end;
          });
      cache.disconnect();
    }
    return end;
  }

  private static long lastEventRevision(List<WatchResponse> responses) {
    return responses.stream()
        .flatMap(response -> response.getEventsList().stream())
        .mapToLong(event -> event.getKv().getModRevision())
        .max()
        .orElse(0);
  }

  /**
   * Asserts that each acknowledged change is the only event at its revision, and that its key had
   * the expected mod revision just before.
   */
  private static void assertComparisonsHeld(
      EventLog log, List<CompareAndSwapWriters.Change> changes) {
    assertTrue(changes.size() > 100, () -> "only " + changes.size() + " changes");
    for (CompareAndSwapWriters.Change change : changes) {
      List<Event> events = log.eventsAt(change.revision());
      assertEquals(1, events.size());
      assertEquals(change.key(), events.get(0).getKv().getKey());
      String key = change.key().toStringUtf8();
      Optional<KeyValue> before = log.stateAt(key, change.revision() - 1);
      assertEquals(
          change.expectedModRevision(), before.map(KeyValue::getModRevision).orElse(0L), key);
    }
  }

  private static void assertMatchesLog(ListWatchReflector cache, EventLog log, long end) {
    assertEquals(List.of(), cache.violations());
    assertTrue(cache.listings().size() > ROUNDS, "the cache must relist after each disconnect");
    for (ListWatchReflector.Listing listing : cache.listings()) {
      assertEquals(stateAt(log, listing.revision()), listing.objects());
    }
    for (ListWatchReflector.CompletedWatch completedWatch : cache.watches()) {
      assertEquals(
          List.of(),
          WatchChecker.check(log, completedWatch.request(), 0, completedWatch.responses(), 0));
    }
    assertEquals(end, cache.revision());
    assertEquals(log.finalState(), cache.objects());
  }

  private static Map<ByteString, KeyValue> stateAt(EventLog log, long revision) {
    Map<ByteString, KeyValue> state = new HashMap<>();
    for (Event event : log.events()) {
      KeyValue object = event.getKv();
      if (object.getModRevision() > revision) {
        break;
      }
      if (event.getType() == Event.EventType.DELETE) {
        state.remove(object.getKey());
      } else {
        state.put(object.getKey(), object);
      }
    }
    return state;
  }

  private Map<ByteString, KeyValue> readAll(MemberClient member, long revision) {
    Await.until(
        "revision " + revision, timeout, () -> ReplicaStates.localRevision(member) >= revision);
    Map<ByteString, KeyValue> objects = new HashMap<>();
    member
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[] {0}))
                .setRangeEnd(ByteString.copyFrom(new byte[] {0}))
                .setRevision(revision)
                .setSerializable(true)
                .build())
        .orThrow()
        .getKvsList()
        .forEach(keyValue -> objects.put(keyValue.getKey(), keyValue));
    return objects;
  }
}
