package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.DistantReadReplica;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests three voters and a read replica whose links have a round-trip time of 80 ms and 1 % packet
 * loss, and prints its latencies and traffic.
 */
@Tag("long")
@ResourceIntensive
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class DistantReadReplicaIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int REPLICA = 3;
  private static final int EVENTS = 100;

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @SuppressWarnings("NullAway.Init")
  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no read replicas");
    cluster =
        CLUSTERS.register(
            ClusterSpec.of(4)
                .withPeerProxies()
                .flags("--snapshot-count=300")
                .start(DistantReadReplica::adjust));
    long seed = ChaosTestRunner.newSeed();
    System.out.println("-Dit.seed=" + seed);
    DistantReadReplica.setDistance(cluster, seed);
  }

  @AfterEach
  void heal() {
    cluster.links().heal();
    IntStream.range(0, cluster.size()).forEach(cluster::awaitServing);
  }

  private static int leader() {
    return cluster.awaitLeader(cluster.allBut(REPLICA));
  }

  @Test
  void aThousandWatchersCostTheLinkOneCompressedCopyOfEachEvent() throws Exception {
    Random random = new Random(1);
    List<String> values = Stream.generate(() -> json(random)).limit(EVENTS).toList();
    long valueBytes = values.stream().mapToLong(String::length).sum();
    long one = linkBytes(1, values);
    long thousand = linkBytes(1000, values);
    System.out.printf(
        "%d bytes of values cost the link %d bytes with 1 watcher, and %d with 1000%n",
        valueBytes, one, thousand);
    // The link also carries heartbeats, for as long as the watchers take.
    assertTrue(thousand < 1.5 * one, thousand + " bytes against " + one);
    assertTrue(thousand < valueBytes, thousand + " bytes for " + valueBytes);
  }

  /** Returns about 4 KB of JSON with fixed field names and random IDs. */
  private static String json(Random random) {
    return Stream.generate(() ->
            "{\"address\":\"10.0.%d.%d\",\"conditions\":{\"ready\":true,\"serving\":true},\"targetRef\":{\"kind\":\"Pod\",\"uid\":\"%s\"}}"
                .formatted(
                    random.nextInt(256),
                    random.nextInt(256),
                    new UUID(random.nextLong(), random.nextLong())))
        .limit(28)
        .collect(Collectors.joining(",", "[", "]"));
  }

  /** Returns the replica's peer traffic, in both directions, until all watchers have all values. */
  private static long linkBytes(int watchers, List<String> values) throws InterruptedException {
    String key = "fan-out/" + watchers;
    EventCounter counter = new EventCounter(values);
    StreamObserver<WatchRequest> stream =
        WatchGrpc.newStub(cluster.client(REPLICA).channel()).watch(counter);
    for (int i = 0; i < watchers; i++) {
      stream.onNext(
          WatchRequest.newBuilder().setCreateRequest(WatchProbe.request(key, "", 0)).build());
    }
    assertTrue(counter.created.tryAcquire(watchers, TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    MemberClient leader = cluster.client(leader());
    long before = cluster.links().peerBytes(REPLICA);
    values.forEach(value -> leader.put(key, value).orThrow());
    assertTrue(counter.completed.tryAcquire(watchers, TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    long bytes = cluster.links().peerBytes(REPLICA) - before;
    stream.onError(Status.CANCELLED.asException());
    return bytes;
  }

  /** Counts the watchers that have received the expected values in order, without keeping them. */
  private static final class EventCounter implements StreamObserver<WatchResponse> {
    final Semaphore created = new Semaphore(0);
    final Semaphore completed = new Semaphore(0);
    private final List<ByteString> expected;
    private final Map<Long, Integer> received = new HashMap<>();

    EventCounter(List<String> values) {
      this.expected = values.stream().map(ByteString::copyFromUtf8).toList();
    }

    @Override
    public void onNext(WatchResponse response) {
      created.release(response.getCreated() ? 1 : 0);
      for (var event : response.getEventsList()) {
        int count = received.merge(response.getWatchId(), 1, Integer::sum);
        assertEquals(expected.get(count - 1), event.getKv().getValue());
        completed.release(count == expected.size() ? 1 : 0);
      }
    }

    @Override
    public void onError(Throwable cause) {
      if (cause.getCause() instanceof AssertionError wrongEvent) {
        System.out.println(wrongEvent);
      }
    }

    @Override
    public void onCompleted() {}
  }

  @Test
  void readsSeeEveryAcknowledgedWrite() {
    MemberClient leader = cluster.client(leader());
    MemberClient replica = cluster.client(REPLICA);
    Map<String, List<Long>> nanos = new TreeMap<>();
    try (WatchProbe watch = replica.watch().create("latency", "", 0)) {
      long watchId = watch.awaitCreated(0).getWatchId();
      for (int i = 0; i < 21; i++) {
        String value = "v" + i;
        long revision =
            time(nanos, "put at the leader", () -> leader.put("latency", "").orThrow())
                .getHeader()
                .getRevision();
        time(
            nanos,
            "from there to the event",
            () ->
                watch.await(
                    "the event",
                    r -> r.getWatchId() == watchId && r.getHeader().getRevision() >= revision));
        leader.put("latency", value).orThrow();
        var read = time(nanos, "linearizable read", () -> replica.get("latency").orThrow());
        assertEquals(value, read.getKvs(0).getValue().toStringUtf8());
        time(nanos, "put at the replica", () -> replica.put("other", value).orThrow());
        time(nanos, "serializable read", () -> replica.getSerializable("other").orThrow());
      }
    }
    nanos.forEach((name, samples) ->
        System.out.printf(
            "%s: median %.1f ms%n", name, samples.stream().sorted().toList().get(10) / 1e6));
  }

  @CanIgnoreReturnValue
  private static <T> T time(Map<String, List<Long>> nanos, String name, Supplier<T> operation) {
    long start = System.nanoTime();
    T result = operation.get();
    nanos.computeIfAbsent(name, unused -> new ArrayList<>()).add(System.nanoTime() - start);
    return result;
  }

  @Test
  void theReplicaDoesNotConfirmALeaderForItsOwnReads() {
    int leader = leader();
    Set<Integer> majority = cluster.allBut(leader);
    majority.remove(REPLICA);
    cluster.links().partition(List.of(Set.of(leader, REPLICA), majority));
    assertFalse(cluster.client(REPLICA).withTimeout(Duration.ofSeconds(3)).get("k").isSuccess());
    cluster.client(cluster.awaitLeader(majority)).put("k", "new").orThrow();
    cluster.links().heal();
    cluster.awaitServing(REPLICA);
    assertEquals(
        "new", cluster.client(REPLICA).get("k").orThrow().getKvs(0).getValue().toStringUtf8());
  }

  @Test
  void aStalledReplicaDoesNotHoldTheLogAndItsWatchersResumeAfterASnapshot() {
    int leader = leader();
    MemberClient replica = cluster.client(REPLICA);
    MemberMetrics before = cluster.metrics(REPLICA);
    StatusResponse status = replica.status().orThrow();
    try (WatchProbe watch = replica.watch().create("bulk", "", 0)) {
      long watchId = watch.awaitCreated(0).getWatchId();
      Await.until(
          "a synced watcher",
          TIMEOUT,
          () -> cluster.metrics(REPLICA).get("tidemark_watch_synced_watchers") == 1);
      cluster.links().isolate(REPLICA);
      // The margin covers the entries in flight, which the replica receives after the partition.
      List<Long> revisions = writeUntilPurged(leader, status.getRaftIndex() + 500);
      String lag =
          "tidemark_read_replica_lag_entries{member_id=\"%x\"}"
              .formatted(status.getHeader().getMemberId());
      assertTrue(cluster.metrics(leader).get(lag) >= revisions.size());
      Await.until(
          "the age of the replica's state to grow",
          TIMEOUT,
          () -> cluster.metrics(REPLICA).get("tidemark_leader_commit_age_milliseconds") > 2000);

      long linkBytes = cluster.links().peerBytes(REPLICA);
      cluster.links().heal();
      revisions.add(cluster.client(leader).put("bulk", "last").orThrow().getHeader().getRevision());
      assertEquals(
          revisions,
          watch.awaitEvents(watchId, revisions.size()).stream()
              .map(event -> event.getKv().getModRevision())
              .toList());
      System.out.printf(
          "%d values of 8 KiB caught up with %d bytes%n",
          revisions.size(), cluster.links().peerBytes(REPLICA) - linkBytes);
      MemberMetrics after = cluster.metrics(REPLICA);
      // Only an unsynced watcher reads from disk.
      for (String counter :
          List.of("tidemark_snapshot_installs_total", "tidemark_watch_disk_revisions_total")) {
        assertTrue(after.get(counter) > before.get(counter), counter);
      }
      Await.until("a lag of 0", TIMEOUT, () -> cluster.metrics(leader).get(lag) == 0);
    }
  }

  /** Writes values of 8 KiB until the leader has purged an index, and returns their revisions. */
  @CanIgnoreReturnValue
  private static List<Long> writeUntilPurged(int leader, long index) {
    List<Long> revisions = new ArrayList<>();
    String value = "v".repeat(8 << 10);
    while (DataDirInspector.of(cluster, leader).firstLogIndex() <= index) {
      assertTrue(revisions.size() < 5000, "the leader does not purge its log");
      revisions.add(cluster.client(leader).put("bulk", value).orThrow().getHeader().getRevision());
    }
    return revisions;
  }

  @Test
  void aDeadReplicaBlocksNothingAndAWipedOneReturnsAsAReplica() throws IOException {
    int leaderIndex = leader();
    MemberClient leader = cluster.client(leaderIndex);
    long oldId = cluster.client(REPLICA).status().orThrow().getHeader().getMemberId();
    cluster.kill(REPLICA);
    writeUntilPurged(leaderIndex, leader.status().orThrow().getRaftIndex());
    URI url = URI.create("http://127.0.0.1:1");
    // The voters count as healthy only some seconds after a partition.
    long voter =
        Await.value(
            "a new voter",
            TIMEOUT,
            () -> {
              var added = leader.memberAdd(url, false);
              return added.isSuccess() ? added.orThrow().getMember().getID() : null;
            });
    leader.memberRemove(voter).orThrow();

    cluster.eraseData(REPLICA);
    MemberProcess process = cluster.member(REPLICA);
    MemberSpec spec = process.spec();
    process.setSpec(spec.withFlags("--read-replica=false"));
    process.start();
    Await.until(
        "the rejection",
        TIMEOUT,
        () -> process.recentOutput().contains("a read replica has this peer URL"));
    process.kill();
    process.setSpec(spec);
    cluster.restart(REPLICA);
    long newId = cluster.client(REPLICA).status().orThrow().getHeader().getMemberId();
    assertNotEquals(oldId, newId);
    assertJoinedDuringSnapshot(leaderIndex, Long.toHexString(newId));

    // Ratis gives a non-voter another role after a restart.
    cluster.kill(REPLICA);
    cluster.restart(REPLICA);
    cluster.client(REPLICA).put("restarted", "").orThrow();
    assertEquals(1, cluster.metrics(REPLICA).get("tidemark_is_read_replica"));
    assertEquals(4, leader.memberList().orThrow().getMembersCount());
  }

  /** A membership change never waits for the new member. */
  private static void assertJoinedDuringSnapshot(int leader, String id) throws IOException {
    Path log = cluster.directory().resolve(cluster.member(leader).spec().name() + ".log");
    Pattern step = Pattern.compile("switched to configuration|sent database snapshot");
    assertEquals(
        List.of("switched to configuration", "sent database snapshot"),
        Files.readAllLines(log).stream()
            .filter(line -> line.contains(id))
            .flatMap(line -> step.matcher(line).results().map(MatchResult::group))
            .limit(2)
            .toList());
  }
}
