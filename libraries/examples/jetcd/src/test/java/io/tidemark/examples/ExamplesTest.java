package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import io.tidemark.testkit.TidemarkMember;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs each example while the Raft leader is killed. */
@Timeout(120)
class ExamplesTest {
  @RegisterExtension
  static final TidemarkClusterExtension extension =
      new TidemarkClusterExtension(TidemarkCluster.builder().withNodes(3).withPrefix("examples"));

  private final TidemarkCluster cluster = extension.cluster();
  private Client client;

  @BeforeEach
  void connect() throws Exception {
    cluster.start();
    client = Client.builder().endpoints(cluster.clientEndpoints()).build();
    // jetcd loads Vert.x and connects during its first request. On a busy machine that takes longer
    // than the examples' request timeout.
    client.getKVClient().get(bytes("connected")).get();
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  private void killTheLeader() {
    TidemarkMember leader = cluster.awaitLeader();
    leader.kill();
    cluster.awaitLeaderOtherThan(leader);
  }

  private void put(String key, String value) {
    await(client.getKVClient().put(bytes(key), bytes(value)));
  }

  @Test
  void servicesAreFoundUntilTheyLeaveOrDie() throws Exception {
    try (ServiceRegistry registry = new ServiceRegistry(client, "mail");
        ServiceRegistry.Registration one = registry.register("one", "10.0.0.1:25", 60)) {
      ServiceRegistry.Registration two = registry.register("two", "10.0.0.2:25", 60);
      Eventually.until("both instances are registered", () -> registry.addresses().size() == 2);
      killTheLeader();
      ServiceRegistry.Registration three = registry.register("three", "10.0.0.3:25", 60);
      two.close();
      Eventually.until(
          "instance two is deregistered",
          () -> List.of("10.0.0.1:25", "10.0.0.3:25").equals(sorted(registry.addresses())));
      three.keepAlive().close(); // simulates a crash
      one.keepAlive().close();
      expireLeasesUntil("all instances have expired", () -> registry.addresses().isEmpty());
    }
  }

  /**
   * Advances the lease clock past the 60-second TTL, and repeats that every few seconds: a
   * keep-alive that was in flight when its sender stopped may arrive after the jump and renew the
   * lease.
   */
  private void expireLeasesUntil(String what, Callable<Boolean> condition) throws Exception {
    AtomicInteger polls = new AtomicInteger();
    Eventually.until(
        what,
        () -> {
          if (polls.getAndIncrement() % 500 == 0) {
            cluster.leaseClock().advance(Duration.ofSeconds(65));
          }
          return condition.call();
        });
  }

  private static List<String> sorted(List<String> texts) {
    return texts.stream().sorted().toList();
  }

  @Test
  void configUpdatesAreAtomicAndOrdered() throws Exception {
    put("settings/a", "0");
    put("settings/b", "0");
    List<Map<String, String>> seen = new CopyOnWriteArrayList<>();
    try (DynamicConfig settings = new DynamicConfig(client, "settings/")) {
      settings.addListener(seen::add);
      for (int i = 1; i <= 20; i++) {
        if (i == 10) {
          killTheLeader();
        }
        await(
            client
                .getKVClient()
                .txn()
                .Then(write("settings/a", i), write("settings/b", i))
                .commit());
      }
      Eventually.until(
          "the last update is visible", () -> "20".equals(settings.all().get("settings/b")));
    }
    int last = 0;
    for (Map<String, String> state : seen) {
      assertEquals(
          state.get("settings/a"), state.get("settings/b"), "observed a partial transaction");
      int now = Integer.parseInt(state.get("settings/a"));
      assertTrue(now >= last, () -> "updates out of order: " + seen);
      last = now;
    }
  }

  private static Op write(String key, int value) {
    return Op.put(bytes(key), bytes(String.valueOf(value)), PutOption.DEFAULT);
  }

  @Test
  void electsOneLeaderAtATime() throws Exception {
    ElectionCandidate first = new ElectionCandidate(client, "office", "first", 60);
    first.elected().get(30, TimeUnit.SECONDS);
    try (ElectionCandidate second = new ElectionCandidate(client, "office", "second", 60)) {
      assertEquals("first", ElectionCandidate.leader(client, "office"));
      killTheLeader();
      assertEquals("first", ElectionCandidate.leader(client, "office"));
      assertFalse(second.elected().isDone());
      first.close();
      second.elected().get(30, TimeUnit.SECONDS);
      assertEquals("second", ElectionCandidate.leader(client, "office"));
    }
  }

  @Test
  void lockIsExclusiveAndFencesStaleHolder() throws Exception {
    FencedLock lock = new FencedLock(client, "locks/door");
    FencedLock.Handle staleHolder = lock.lock(60);
    assertTrue(staleHolder.put("guarded", "by the first"));
    CompletableFuture<FencedLock.Handle> waiting =
        CompletableFuture.supplyAsync(() -> acquire(lock));
    killTheLeader();
    assertTrue(staleHolder.put("guarded", "by the first, again"));
    assertFalse(waiting.isDone());
    staleHolder.stopKeepAlive();
    expireLeasesUntil("the waiter acquires the lock", waiting::isDone);
    try (FencedLock.Handle next = waiting.get(30, TimeUnit.SECONDS)) {
      assertFalse(staleHolder.put("guarded", "by a sleeper"));
      assertTrue(next.put("guarded", "by the next"));
    }
  }

  private static FencedLock.Handle acquire(FencedLock lock) {
    try {
      return lock.lock(600);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
