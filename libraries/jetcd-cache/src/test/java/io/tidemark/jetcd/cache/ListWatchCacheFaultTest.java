package io.tidemark.jetcd.cache;

import static io.tidemark.jetcd.cache.CacheTestSupport.awaitRevision;
import static io.tidemark.jetcd.cache.CacheTestSupport.awaitTrue;
import static io.tidemark.jetcd.cache.CacheTestSupport.bytes;
import static io.tidemark.jetcd.cache.CacheTestSupport.describe;
import static io.tidemark.jetcd.cache.CacheTestSupport.join;
import static io.tidemark.jetcd.cache.CacheTestSupport.stored;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.tidemark.jetcd.cache.ListWatchCache.Snapshot;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the cache while members fail. */
@Tag("slow")
class ListWatchCacheFaultTest {
  private static final ByteSequence PREFIX = bytes("/p/");
  private static final int WRITERS = 3;

  private record Fault(boolean kill, boolean compact) {}

  /** A snapshot, and the copy that a listener has built from the changed keys alone. */
  private record Observation(Snapshot snapshot, List<KeyValue> listenerCopy) {}

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final Queue<Observation> observations = new ConcurrentLinkedQueue<>();

  /** The store's range at each revision, from 1, which is read before it is compacted. */
  private final List<List<String>> history = new ArrayList<>();

  @AfterEach
  void closeResources() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void snapshotsMatchTheStoreAcrossAKillAndACompaction() {
    run(List.of(new Fault(true, true)), 15, new Random(1));
  }

  @Test
  @Tag("long")
  void snapshotsMatchTheStoreAcrossRandomFaults() {
    long seed = Long.getLong("cache.seed", System.nanoTime());
    System.out.println("-Dcache.seed=" + seed);
    Random random = new Random(seed);
    List<Fault> faults = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      faults.add(new Fault(i % 2 == 0, i % 4 < 2));
    }
    Collections.shuffle(faults, random);
    run(faults, 60, random);
  }

  @Test
  @Tag("long")
  void leavesAPartitionedMemberWithoutWaitingForTheTimeout() {
    TidemarkCluster cluster = startCluster(3);
    CallRecorder calls = new CallRecorder();
    ListWatchCache cache = start(connect(cluster.clientEndpoints(), calls), Duration.ofHours(1));
    TidemarkMember watched = watchedMember(cluster, calls);

    cluster.isolate(watched);

    awaitRevision(cache, put(cluster.awaitLeaderOtherThan(watched), "a"));
    assertEquals(1, calls.lists.get());
  }

  @Test
  @Tag("long")
  void leavesAMemberThatStopsResponding() {
    TidemarkCluster cluster = startCluster(3);
    CallRecorder calls = new CallRecorder();
    ClientBuilder client = Client.builder().keepaliveTime(Duration.ofHours(1)).interceptor(calls);
    ListWatchCache cache = start(connect(cluster.clientEndpoints(), client), Duration.ofSeconds(1));
    TidemarkMember watched = watchedMember(cluster, calls);

    watched.pause();

    awaitRevision(cache, put(cluster.awaitLeaderOtherThan(watched), "a"));
    watched.resume();
  }

  @Test
  @Tag("long")
  void reportsAnOutageAndListsAgainIfTheRevisionWentBack(@TempDir Path directory)
      throws IOException {
    TidemarkMember member = startCluster(1).member(0);
    put(member, "lost");
    put(member, "lost");
    Client client = connect(List.of(member.clientEndpoint()), Client.builder());
    ListWatchCache cache = start(client, Duration.ofSeconds(1));

    member.kill();
    ListWatchCache unsynced = build(client, Duration.ofSeconds(1));
    awaitTrue("errors", () -> cache.lastError().isPresent() && unsynced.lastError().isPresent());
    assertEquals(Set.of(bytes("/p/lost")), cache.snapshot().entries().keySet());
    assertFalse(unsynced.synced().isDone());
    unsynced.close();
    assertTrue(unsynced.synced().isCompletedExceptionally());

    Files.move(member.dataDirectory(), directory.resolve("lost"));
    member.start();
    long revision = put(member, "new");

    awaitTrue("a list", () -> cache.snapshot().revision() == revision);
    assertEquals(Set.of(bytes("/p/new")), cache.snapshot().entries().keySet());
    awaitTrue("a watch", () -> cache.lastError().isEmpty());
  }

  @Test
  @Tag("long")
  void waitsForALaggingFollowerWithoutListing() {
    TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withNodes(3)
            .withAdditionalArgs("--election-timeout=10000")
            .start();
    resources.push(cluster);
    TidemarkMember leader = cluster.awaitLeader();
    TidemarkMember follower = cluster.member((leader.index() + 1) % 3);
    put(follower, "a");
    ManagedChannel toFollower =
        ManagedChannelBuilder.forTarget("dns:///" + follower.clientEndpoint().getAuthority())
            .usePlaintext()
            .build();
    resources.push(toFollower::shutdownNow);
    CallRecorder calls = new CallRecorder();
    calls.routes.put("Watch", toFollower);
    cluster.isolate(follower);
    long listed = put(leader, "b");
    ListWatchCache cache =
        start(connect(List.of(leader.clientEndpoint()), calls), Duration.ofSeconds(1));
    int lists = calls.lists.get();

    assertEquals(follower, watchedMember(cluster, calls));
    awaitTrue("more streams", () -> calls.count("Watch") >= 3);
    assertEquals(listed, cache.snapshot().revision());
    cluster.heal();

    awaitRevision(cache, put(leader, "c"));
    assertEquals(lists, calls.lists.get());
  }

  /** Each fault hits the leader. A cache that knows only that member misses the later writes. */
  private void run(List<Fault> faults, int txnsPerWriter, Random random) {
    TidemarkCluster cluster = startCluster(3);
    List<Client> clients = new ArrayList<>();
    List<ListWatchCache> caches = new ArrayList<>(observe(cluster.clientEndpoints()));
    for (TidemarkMember member : cluster.members()) {
      clients.add(connect(List.of(member.clientEndpoint()), Client.builder()));
      caches.addAll(observe(List.of(member.clientEndpoint())));
    }
    for (Fault fault : faults) {
      TidemarkMember leader = cluster.awaitLeader();
      Client survivor = clients.get((leader.index() + 1) % 3);
      Semaphore written = new Semaphore(0);
      List<CompletableFuture<Void>> writers = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        Random own = new Random(random.nextLong());
        Runnable writer = () -> write(survivor, txnsPerWriter, own, written);
        writers.add(CompletableFuture.runAsync(writer, task -> new Thread(task).start()));
      }
      written.acquireUninterruptibly(txnsPerWriter);
      if (fault.kill()) {
        leader.kill();
      } else {
        cluster.isolate(leader);
      }
      cluster.awaitLeaderOtherThan(leader);
      writers.forEach(CacheTestSupport::join);
      long revision = recordHistory(survivor);
      if (fault.compact()) {
        join(survivor.getKVClient().compact(revision));
      }
      if (fault.kill()) {
        leader.start();
      } else {
        cluster.heal();
      }
      caches.forEach(cache -> awaitRevision(cache, revision));
    }
    recordHistory(clients.get(cluster.awaitLeader().index()));
    caches.forEach(cache -> assertMatchesHistory(cache.snapshot()));
    for (Observation observation : observations) {
      assertMatchesHistory(observation.snapshot());
      assertEquals(
          describe(observation.snapshot().entries().values()),
          describe(observation.listenerCopy()));
    }
    assertTrue(observations.size() > caches.size() * faults.size(), "too few snapshots");
  }

  /** Each transaction puts two keys and deletes a third. Its outcome does not matter. */
  private static void write(Client client, int txns, Random random, Semaphore written) {
    for (int i = 0; i < txns; i++) {
      int first = random.nextInt(20);
      ByteSequence value = bytes(Long.toHexString(random.nextLong()));
      client
          .getKVClient()
          .txn()
          .Then(
              Op.put(bytes("/p/" + first), value, PutOption.DEFAULT),
              Op.put(bytes("/p/" + (first + 7) % 20), value, PutOption.DEFAULT),
              Op.delete(bytes("/p/" + (first + 13) % 20), DeleteOption.DEFAULT))
          .commit()
          .orTimeout(CacheTestSupport.TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .handle((response, error) -> error == null)
          .join();
      written.release();
    }
  }

  private long recordHistory(Client client) {
    long revision = put(client, "last");
    while (history.size() < revision) {
      history.add(stored(client, PREFIX, history.size() + 1));
    }
    return revision;
  }

  private void assertMatchesHistory(Snapshot snapshot) {
    assertEquals(
        history.get((int) snapshot.revision() - 1),
        describe(snapshot.entries().values()),
        "at revision " + snapshot.revision());
  }

  /** Starts one cache with coalescing and one without, and records all their snapshots. */
  private List<ListWatchCache> observe(List<URI> endpoints) {
    List<ListWatchCache> caches = new ArrayList<>();
    for (ClientBuilder client :
        List.of(Client.builder(), ListWatchCache.withCoalescing(Client.builder()))) {
      ListWatchCache cache = start(connect(endpoints, client), Duration.ofSeconds(10));
      Map<ByteSequence, KeyValue> copy = new HashMap<>();
      cache.addListener(keys -> {
        Snapshot snapshot = cache.snapshot();
        keys.forEach(key -> copy.compute(key, (k, old) -> snapshot.entries().get(k)));
        observations.add(new Observation(snapshot, List.copyOf(copy.values())));
      });
      caches.add(cache);
    }
    return caches;
  }

  private static TidemarkMember watchedMember(TidemarkCluster cluster, CallRecorder calls) {
    awaitTrue("a watch", () -> calls.watchedMemberId.get() != 0);
    long id = calls.watchedMemberId.get();
    return cluster.members().stream().filter(m -> m.id() == id).findAny().orElseThrow();
  }

  private TidemarkCluster startCluster(int members) {
    TidemarkCluster cluster = TidemarkCluster.builder().withNodes(members).start();
    resources.push(cluster);
    return cluster;
  }

  private Client connect(List<URI> endpoints, CallRecorder calls) {
    return connect(endpoints, Client.builder().interceptor(calls));
  }

  private Client connect(List<URI> endpoints, ClientBuilder builder) {
    Client client = builder.endpoints(endpoints).build();
    resources.push(client);
    return client;
  }

  private ListWatchCache build(Client client, Duration timeout) {
    ListWatchCache cache =
        ListWatchCache.builder(client, PREFIX).pageSize(4).timeout(timeout).build();
    resources.push(cache);
    return cache;
  }

  private ListWatchCache start(Client client, Duration timeout) {
    ListWatchCache cache = build(client, timeout);
    join(cache.synced());
    return cache;
  }

  private long put(TidemarkMember member, String name) {
    return put(connect(List.of(member.clientEndpoint()), Client.builder()), name);
  }

  private static long put(Client client, String name) {
    return join(client.getKVClient().put(bytes("/p/" + name), bytes("v")))
        .getHeader()
        .getRevision();
  }
}
