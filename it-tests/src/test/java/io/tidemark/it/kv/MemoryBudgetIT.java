package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a member stays within a small memory budget, and makes use of a large one. */
@Tag("long")
@ResourceIntensive
class MemoryBudgetIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MEMBERS = 3;

  /** What a client of an overloaded member may see. */
  private static final Set<String> OVERLOAD_OUTCOMES =
      Set.of(
          "OK",
          "UNAVAILABLE etcdserver: too many requests; retry later",
          "UNAVAILABLE etcdserver: request timed out");

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @ParameterizedTest
  @ValueSource(longs = {256, 512})
  void membersSurviveLoadAndOverloadInACgroup(long mib) throws Exception {
    List<Cgroup> cgroups = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      try {
        cgroups.add(clusters.register(Cgroup.withMemoryLimit(mib << 20)));
      } catch (IOException e) {
        abort("cannot create a cgroup: " + e);
      }
    }
    var unusedCgroups = cgroups.iterator();
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(MEMBERS).startAfter(member -> member.setCgroup(unusedCgroups.next())));
    cluster.clients().forEach(MemoryBudgetIT::watchObjects);

    updateObjects(cluster, 64, 2_500, 4 << 10, 20_000);
    updateObjects(cluster, 64, 2_500, 32 << 10, 8_000);
    updateObjects(cluster, 16, 16, 1_000_000, 300);
    overload(cluster);

    for (int i = 0; i < MEMBERS; i++) {
      assertFalse(cgroups.get(i).hadOomKill());
      MemberClient client = cluster.client(i);
      Await.until("the backlog to drain", TIMEOUT, () -> client.put("after", "").isSuccess());
    }
  }

  /** The threads are those of a large machine, because each of them can hold a large value. */
  @ParameterizedTest
  @CsvSource({"512, 4", "1024, 10"})
  void membersSurviveBurstsOfTheLargestRequestsThatTheyAllow(long budgetMib, int requestMib)
      throws Exception {
    Map<String, String> processors = Map.of("TIDEMARK_JVM_FLAGS", "-XX:ActiveProcessorCount=16");
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(MEMBERS)
                .flags(
                    "--memory-bytes=" + (budgetMib << 20),
                    "--max-request-bytes=" + (requestMib << 20))
                .start(spec -> spec.withEnvironment(processors)));
    int leader = cluster.awaitLeader();
    int stopped = cluster.otherThan(leader);
    List<Integer> running = List.copyOf(cluster.allBut(stopped));
    byte[] value = new byte[(requestMib << 20) - 1024];
    ThreadLocalRandom.current().nextBytes(value);
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("objects/large"))
            .setValue(ByteString.copyFrom(value))
            .setPrevKv(true)
            .build();
    cluster.kill(stopped);

    Map<String, Long> outcomes =
        OverloadIT.concurrently(
            32,
            i -> {
              int port = cluster.member(running.get(i % 2)).spec().clientPort();
              return putAndGet(port, put);
            });

    assertTrue(outcomes.containsKey("OK"), outcomes::toString);
    assertTrue(OVERLOAD_OUTCOMES.containsAll(outcomes.keySet()), outcomes::toString);
    cluster.restart(stopped);
    for (int i = 0; i < MEMBERS; i++) {
      MemberClient client = cluster.client(i).withTimeout(TIMEOUT);
      Await.until("the backlog to drain", TIMEOUT, () -> client.put("after", "").isSuccess());
      assertEquals(put.getValue(), client.get("objects/large").orThrow().getKvs(0).getValue());
      long peakMib = peakResidentMib(cluster.member(i));
      String role = i == leader ? "leader" : i == stopped ? "restarted follower" : "follower";
      assertTrue(peakMib <= budgetMib, "the " + role + " had " + peakMib + " MiB resident");
    }
  }

  /** Uses a connection of its own, because the requests of one connection take turns. */
  private static String putAndGet(int port, PutRequest put) {
    try (MemberClient client = MemberClient.connect(port)) {
      watchObjects(client);
      CallResult<?> result = client.withTimeout(TIMEOUT).put(put);
      return OverloadIT.outcome(
          result.isSuccess() ? client.withTimeout(TIMEOUT).get("objects/large") : result);
    }
  }

  private static long peakResidentMib(MemberProcess member) throws IOException {
    return Files.readAllLines(Path.of("/proc/" + member.pid() + "/status")).stream()
        .filter(line -> line.startsWith("VmHWM:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
        .sum();
  }

  @Test
  void followerThatAppliesSlowlyLimitsItsBacklog() {
    int puts = 150; // more than twice the heap
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3).flags("--memory-bytes=268435456"));
    int leader = cluster.awaitLeader();
    int slow = cluster.otherThan(leader);
    MemberProcess follower = cluster.member(slow);
    cluster.kill(slow);
    follower.setSpec(
        follower
            .spec()
            .withEnvironment(
                Map.of("GOFAIL_FAILPOINTS", "beforeApplyOneEntryNormal=15*sleep(1000)")));
    follower.start();

    String value = "v".repeat(1_500_000);
    long revision = 0;
    for (int i = 0; i < puts; i++) {
      revision = cluster.client(leader).put("k/" + i, value).orThrow().getHeader().getRevision();
    }

    follower.awaitReadyLine(TIMEOUT.multipliedBy(2));
    cluster.awaitServing(slow);
    RangeRequest count = OverloadIT.prefix("k").toBuilder().setCountOnly(true).build();
    RangeResponse response = cluster.client(slow).withTimeout(TIMEOUT).range(count).orThrow();
    assertEquals(revision, response.getHeader().getRevision());
    assertEquals(puts, response.getCount());
  }

  @Test
  void aLargeBudgetServesAnUnpagedListOf150Megabytes() {
    ProcessCluster cluster =
        clusters.start(ClusterSpec.of(1).flags("--memory-bytes=" + (4L << 30)));
    updateObjects(cluster, 16, 10_000, 15_000, 10_000);
    RangeResponse list =
        cluster.client(0).withTimeout(TIMEOUT).range(OverloadIT.prefix("objects")).orThrow();
    assertEquals(
        150_000_000, list.getKvsList().stream().mapToLong(kv -> kv.getValue().size()).sum());
  }

  /** Runs the load of Kubernetes: updates that are guarded by the mod revision, and compactions. */
  private static void updateObjects(
      ProcessCluster cluster, int clients, int objects, int valueBytes, int updates) {
    AtomicLongArray revisions = new AtomicLongArray(objects);
    Map<String, Long> outcomes =
        OverloadIT.concurrently(
            clients,
            number -> {
              MemberClient client = cluster.client(number % cluster.clients().size());
              for (int i = number; i < updates; i += clients) {
                int object = i % objects;
                TxnRequest update =
                    update(valueBytes + "/" + object, revisions.get(object), valueBytes);
                CallResult<TxnResponse> result = client.txn(update);
                if (!result.isSuccess()) {
                  return result.describe();
                }
                if (result.orThrow().getSucceeded()) {
                  revisions.set(object, result.orThrow().getHeader().getRevision());
                }
                if (i % 2_000 == 1_999) {
                  var unused = client.compact(result.orThrow().getHeader().getRevision() - 1_000);
                }
              }
              return "OK";
            });
    assertEquals(Map.of("OK", (long) clients), outcomes);
  }

  private static TxnRequest update(String name, long modRevision, int valueBytes) {
    byte[] half = new byte[valueBytes / 2];
    ThreadLocalRandom.current().nextBytes(half);
    ByteString value = ByteString.copyFrom(half).concat(ByteString.copyFrom(new byte[half.length]));
    ByteString key = ByteString.copyFromUtf8("objects/" + name);
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(modRevision))
        .addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value)))
        .build();
  }

  /** Starts a watch with previous values, and discards its events. */
  private static void watchObjects(MemberClient client) {
    RangeRequest objects = OverloadIT.prefix("objects");
    WatchGrpc.newStub(client.channel())
        .watch(
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse response) {}

              @Override
              public void onError(Throwable error) {}

              @Override
              public void onCompleted() {}
            })
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(objects.getKey())
                        .setRangeEnd(objects.getRangeEnd())
                        .setPrevKv(true))
                .build());
  }

  /** Sends a burst of the largest puts while a client leaves large responses unread. */
  private static void overload(ProcessCluster cluster) throws Exception {
    for (int i = 0; i < 3; i++) {
      cluster.client(0).put(OverloadIT.put("large/" + i)).orThrow();
    }
    ManagedChannel stalled = OverloadIT.smallWindowChannel(cluster.member(0).spec().clientPort());
    try {
      CompletableFuture<Void> headersReceived = new CompletableFuture<>();
      for (int i = 0; i < 64; i++) {
        OverloadIT.startUnreadRange(stalled, "large", headersReceived);
      }
      headersReceived.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      Map<String, Long> outcomes =
          OverloadIT.concurrently(
              64 * MEMBERS,
              i ->
                  OverloadIT.outcome(
                      cluster
                          .client(i % MEMBERS)
                          .withTimeout(TIMEOUT)
                          .put(OverloadIT.put("burst/" + i))));
      assertTrue(OVERLOAD_OUTCOMES.containsAll(outcomes.keySet()), outcomes::toString);
    } finally {
      stalled.shutdownNow();
    }
  }
}
