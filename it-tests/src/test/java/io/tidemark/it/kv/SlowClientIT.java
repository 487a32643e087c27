package io.tidemark.it.kv;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.ReadAheadCache;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Attacks the rule that a slow client costs only itself. A fast client runs every {@link
 * SlowWorkload} three times: alone, while slow clients crawl towards the byte at which their links
 * freeze, and after a compaction while all of them are frozen. Then the links thaw.
 *
 * <p>The seed chooses the slow clients and their links. {@code -Dit.seed=N} replays one.
 */
@Tag("kv")
@ResourceIntensive
@SuppressWarnings("NullAway.Init")
final class SlowClientIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int SMALL_WINDOW_BYTES = 64 << 10;
  private static final int LARGE_WINDOW_BYTES = 16 << 20;

  /** About what the member can write into the socket of a frozen link. */
  private static final int SOCKET_BYTES = 3_000_000;

  /** Enough to open a call, and for the response that says that a watcher exists. */
  private static final int MIN_FREEZE_BYTES = 2000;

  /** The heap of a connection with one call, and the largest part of a response. */
  private static final int SMALL_HEAP_BYTES = 64 << 10;

  private static final int SMALL_BUFFER_BYTES = 128 << 10;

  private static final String HEAP = "tidemark_pool_used_bytes{kind=\"heap\"}";
  private static final String BUFFERS = "tidemark_pool_used_bytes{kind=\"buffers\"}";
  private static final String CACHED_EVENTS = "tidemark_watch_queued_bytes";
  private static final String EVICTIONS = "tidemark_pool_cache_evictions_total";
  private static final String VICTIMS = "tidemark_watch_victim_transitions_total";
  private static final String DISK_REVISIONS = "tidemark_watch_disk_revisions_total";
  private static final String PINS = "tidemark_store_pinned_views";
  private static final List<String> WORK =
      List.of(EVICTIONS, VICTIMS, DISK_REVISIONS, "etcd_mvcc_range_total");

  private record Row(SlowWorkload workload, SlowClient.Protocol protocol) {}

  /** The bytes on a client's link, and what each counter of {@link #WORK} has gained. */
  private record Cost(long bytes, Map<String, Long> work) {}

  private record Slow(String name, SlowClient client, Future<?> result) {}

  private static final List<Row> ROWS =
      Stream.of(SlowWorkload.values())
          .flatMap(workload -> workload.protocols.stream().map(p -> new Row(workload, p)))
          .toList();

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Slow> slowClients = new ArrayList<>();
  private volatile boolean thawed;
  private int port;
  private StoreModel store;
  private long historyRevision;

  @Test
  void slowClientsCostOnlyThemselves() throws Exception {
    attack(Long.getLong("it.seed", 1), 0, 8_000_000, 3);
  }

  @RepeatedTest(10)
  @Tag("long")
  void moreAndSlowerClientsCostOnlyThemselves() throws Exception {
    attack(Long.getLong("it.seed", System.nanoTime()), 40, 600_000, 20);
  }

  private void attack(long seed, int maxExtraClients, int minBytesPerSecond, int maxDelayMillis)
      throws Exception {
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    ProcessCluster cluster =
        clusters.start(ClusterSpec.of(1).flags("--memory-bytes=" + (256 << 20)));
    clusters.<AutoCloseable>register(threads::shutdownNow);
    port = cluster.member(0).spec().clientPort();
    store = new StoreModel(cluster.client(0).withTimeout(TIMEOUT));
    SlowWorkload.createKeys(store);
    historyRevision = SlowWorkload.rewriteAndCompact(store);
    long idleHeap = metrics().get(HEAP);
    Map<Row, Cost> alone = runFastClient(ROWS);
    assertTrue(metrics().get(DISK_REVISIONS) > 0, "the ring has served every watcher");
    assertEquals(0, metrics().get(EVICTIONS) + metrics().get(VICTIMS), "evicted when alone");

    historyRevision = SlowWorkload.rewriteAndCompact(store);
    List<Row> rows = new ArrayList<>(ROWS);
    random
        .ints(random.nextInt(maxExtraClients + 1), 0, ROWS.size())
        .forEach(i -> rows.add(ROWS.get(i)));
    Collections.shuffle(rows, random);
    for (Row row : rows) {
      long bytes = requireNonNull(alone.get(row)).bytes;
      // Early bytes are likelier, because the member can write megabytes more into its socket.
      SlowLink.Shape shape =
          new SlowLink.Shape(
              (long) minBytesPerSecond << random.nextInt(5),
              random.nextBoolean() ? 0 : random.nextInt(maxDelayMillis + 1),
              MIN_FREEZE_BYTES + (long) (Math.pow(random.nextDouble(), 2) * bytes * 3 / 4));
      boolean fillsSocket = random.nextBoolean() && bytes > SOCKET_BYTES;
      startSlowClient(row, shape, fillsSocket ? LARGE_WINDOW_BYTES : SMALL_WINDOW_BYTES);
    }
    runFastClient(ROWS.stream().filter(row -> row.workload.watches()).toList());
    for (Slow slow : slowClients) {
      Await.until(
          slow.name + " is frozen", TIMEOUT, () -> isRunning(slow) && slow.client.link.isFrozen());
    }

    historyRevision = SlowWorkload.rewriteAndCompact(store);
    MemberMetrics frozen = awaitEvictions();
    assertTrue(frozen.get(EVICTIONS) > 0 && frozen.get(VICTIMS) > 0, "nothing must be read again");
    long held = rows.stream().mapToLong(row -> SMALL_HEAP_BYTES + row.workload.heldBytes()).sum();
    assertAtMost(idleHeap + held, frozen, HEAP);
    assertAtMost((long) rows.size() * SMALL_BUFFER_BYTES, frozen, BUFFERS);
    assertAtMost(0, frozen, CACHED_EVENTS);
    Map<Row, Cost> beside = runFastClient(ROWS);
    assertAll(
        ROWS.stream()
            .map(row -> () -> assertEquals(work(alone, row), work(beside, row), row::toString)));

    thawed = true;
    slowClients.forEach(slow -> slow.client.link.thaw());
    store.write("large", 40, 25_000);
    store.compact();
    for (Slow slow : slowClients) {
      await(slow.name, slow.result);
      slow.client.close();
    }
    MemberMetrics end = metrics();
    for (Limit limit : Limit.values()) {
      assertAtMost(0, end, "tidemark_rejections_total{limit=\"" + limit.label() + "\"}");
    }
    for (String gauge :
        List.of(PINS, BUFFERS, CACHED_EVENTS, "etcd_debugging_mvcc_watcher_total")) {
      Await.until(gauge + " is zero", TIMEOUT, () -> metrics().get(gauge) == 0);
    }
    Await.until("the pool is as it was", TIMEOUT, () -> metrics().get(HEAP) <= idleHeap);
  }

  /** Runs one row after another. Slow watchers get their events from these writes, too. */
  private Map<Row, Cost> runFastClient(List<Row> rows) throws IOException {
    Map<Row, Cost> costs = new HashMap<>();
    MemberMetrics before = metrics();
    for (Row row : rows) {
      SlowLink link = new SlowLink(port, SlowLink.Shape.FAST);
      try (SlowClient client = new SlowClient(link, row.protocol, LARGE_WINDOW_BYTES)) {
        await("the fast client of " + row, start(row, client, Runnable::run, () -> true));
      }
      MemberMetrics after = metrics();
      Map<String, Long> work = new TreeMap<>();
      for (String counter : WORK) {
        work.put(counter, after.get(counter) - before.get(counter));
      }
      before = after;
      costs.put(row, new Cost(link.bytes(), work));
    }
    return costs;
  }

  /** Returns when the client's call has reached the member, and has seen the current keys. */
  private void startSlowClient(Row row, SlowLink.Shape shape, int windowBytes) throws IOException {
    SlowClient client =
        clusters.register(new SlowClient(new SlowLink(port, shape), row.protocol, windowBytes));
    AtomicBoolean watching = new AtomicBoolean();
    Future<?> result = start(row, client, writes -> watching.set(true), () -> thawed);
    Slow slow = new Slow(row + " on " + shape + ", window " + windowBytes, client, result);
    slowClients.add(slow);
    Await.until(
        slow.name + " has started",
        TIMEOUT,
        () -> isRunning(slow) && (watching.get() || client.link.bytes() >= MIN_FREEZE_BYTES));
  }

  private Future<?> start(
      Row row, SlowClient client, Consumer<Runnable> onWatching, BooleanSupplier writesHaveEnded) {
    SlowWorkload.Run run =
        new SlowWorkload.Run(client, store, historyRevision, onWatching, writesHaveEnded);
    return threads.submit(() -> {
      row.workload.script.run(run);
      return true;
    });
  }

  /** Waits until the member has done nothing for longer than it caches anything. */
  private MemberMetrics awaitEvictions() {
    Map<List<Long>, Long> firstSeen = new HashMap<>();
    return Await.value(
        "the member is idle",
        TIMEOUT,
        () -> {
          MemberMetrics metrics = metrics();
          long now = System.nanoTime();
          long since =
              firstSeen.computeIfAbsent(WORK.stream().map(metrics::get).toList(), k -> now);
          return now - since > ReadAheadCache.MAX_IDLE_NANOS * 3 / 2 ? metrics : null;
        });
  }

  /** Reports the failure of a client that has ended too early. */
  private static boolean isRunning(Slow slow) {
    if (slow.result.isDone()) {
      await(slow.name, slow.result);
      throw new AssertionError(slow.name + " has finished before its link froze");
    }
    return true;
  }

  private static void await(String client, Future<?> result) {
    assertDoesNotThrow(() -> result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS), client);
  }

  private static Map<String, Long> work(Map<Row, Cost> costs, Row row) {
    return requireNonNull(costs.get(row)).work;
  }

  private static void assertAtMost(long limit, MemberMetrics metrics, String name) {
    assertTrue(metrics.get(name) <= limit, name + " is " + metrics.get(name) + ", above " + limit);
  }

  private MemberMetrics metrics() {
    return assertDoesNotThrow(() -> MemberMetrics.of(URI.create("http://127.0.0.1:" + port)));
  }
}
