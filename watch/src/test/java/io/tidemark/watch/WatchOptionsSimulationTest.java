package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates watchers with random priorities, coalescing and keys-only events under slow reading,
 * reconnects, snapshot installs and compactions. Each {@link MirrorClient} must equal the store at
 * every header revision. A second simulation gives plain and coalescing watchers the same inputs,
 * and compares the outcomes. {@code -Dwatch.seed=n} runs one seed.
 */
final class WatchOptionsSimulationTest {
  private static final int STEPS = 600;

  @Test
  @Tag("simulation")
  void mirrorEqualsStoreAtEveryHeaderRevision() {
    simulate(Integer.getInteger("watch.seeds", 60));
  }

  @Test
  @Tag("long")
  void mirrorEqualsStoreForManySeeds() {
    simulate(3_000);
  }

  /** Watchers that wait for their next events at the same time can share a catch-up task. */
  @Test
  void plainWatcherGetsEveryEventBesideACoalescingOne() {
    for (long seed = 1; seed <= 60; seed++) {
      RandomWatchWorkload workload = new RandomWatchWorkload(new Random(seed));
      WatchTestHarness harness = new WatchTestHarness(workload.limits());
      for (int i = 0; i < 100; i++) {
        harness.write(workload.ops().toArray(InMemoryWatchHistory.Op[]::new));
      }
      WatchSpec spec =
          new WatchSpec(
              KeyRange.ALL,
              2,
              0,
              false,
              false,
              false,
              false,
              false,
              MirrorClient.options(Priority.NORMAL, false, false));
      ClientAccount account = new ClientAccount("a");
      MirrorClient coalescing =
          new MirrorClient(
              harness,
              account,
              WatchTestHarness.withOptions(
                  spec, MirrorClient.options(Priority.NORMAL, true, false)));
      MirrorClient plain = new MirrorClient(harness, account, spec);
      for (int round = 0; round < 100; round++) {
        harness.runUntilIdle();
        coalescing.read();
        plain.read();
      }
      coalescing.catchUp();
      plain.catchUp();
      assertEquals(0, plain.skippedEvents);
    }
  }

  @Test
  @Tag("simulation")
  @Tag("slow")
  void coalescingWatchersDoNoWorseThanPlainOnes() {
    Long fixedSeed = Long.getLong("watch.seed");
    for (long seed = fixedSeed == null ? 1 : fixedSeed;
        seed <= (fixedSeed == null ? Integer.getInteger("watch.seeds", 60) : fixedSeed);
        seed++) {
      try {
        compare(new Scenario(seed, false), new Scenario(seed, true));
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("-Dwatch.seed=" + seed, failure);
      }
    }
  }

  /** Runs rounds in which the clients stall and then read everything. */
  private static void compare(Scenario plain, Scenario coalescing) {
    for (int round = 0; round < 10; round++) {
      boolean plainWasBlocked = false;
      for (int step = 0; step < 6 * round; step++) {
        plain.step();
        coalescing.step();
        WatchStats expected = plain.harness.store.stats();
        WatchStats actual = coalescing.harness.store.stats();
        plainWasBlocked |= expected.synced() < plain.clients.size();
        if (!plainWasBlocked) {
          assertEquals(expected.synced(), actual.synced(), "synced watchers");
          assertTrue(actual.queuedBytes() <= expected.queuedBytes(), "queued bytes");
        }
      }
      Scenario.Received expected = plain.readAll();
      Scenario.Received actual = coalescing.readAll();
      // Once the shared cache is full, it depends on timing which of the streams is blocked.
      if (!plainWasBlocked || plain.clients.size() == 1) {
        assertTrue(actual.compactions() <= expected.compactions(), "cancellations");
        assertTrue(actual.notified() >= expected.notified(), "progress notifications");
      }
    }
  }

  /** A store and its clients. All their inputs follow from the seed. */
  private static final class Scenario {
    /** The numbers of clients that were canceled, and that got a progress notification. */
    record Received(long compactions, long notified) {}

    private final Random random;
    private final RandomWatchWorkload workload;
    private final WatchTestHarness harness;
    private final List<MirrorClient> clients = new ArrayList<>();

    Scenario(long seed, boolean coalesce) {
      random = new Random(seed);
      workload = new RandomWatchWorkload(random);
      harness = new WatchTestHarness(workload.limits());
      ClientAccount account = new ClientAccount("a");
      while (clients.size() < (seed % 3 == 0 ? 8 : 1)) {
        WatchSpec spec = workload.spec(2, 0, random.nextInt(3) == 0);
        WatchOptions options = MirrorClient.options(Priority.NORMAL, coalesce, false);
        if (!spec.range().isEmpty()) {
          clients.add(
              new MirrorClient(harness, account, WatchTestHarness.withOptions(spec, options)));
        }
      }
      harness.runUntilIdle();
    }

    void step() {
      switch (random.nextInt(20)) {
        case 0 -> harness.compact(harness.model.revision());
        case 1 -> {
          for (int i = random.nextInt(30); i > 0; i--) {
            harness.model.write(workload.ops());
          }
          harness.store.restore();
        }
        case 2 -> clients.forEach(client -> client.stream.requestProgressAll());
        case 3 -> harness.put("ka", "x".repeat(random.nextInt(2_000)));
        case 4 -> harness.put("k" + random.nextInt(), "a new key");
        default -> harness.write(workload.ops().toArray(InMemoryWatchHistory.Op[]::new));
      }
      harness.runUntilIdle();
    }

    Received readAll() {
      for (MirrorClient client : clients) {
        client.compactions = 0;
        client.progressNotifications = 0;
      }
      clients.forEach(MirrorClient::catchUp);
      return new Received(
          clients.stream().filter(client -> client.compactions > 0).count(),
          clients.stream().filter(client -> client.progressNotifications > 0).count());
    }
  }

  private static void simulate(int seeds) {
    Long fixedSeed = Long.getLong("watch.seed");
    long skipped = 0;
    long compactions = 0;
    for (long seed = fixedSeed == null ? 1 : fixedSeed;
        seed <= (fixedSeed == null ? seeds : fixedSeed);
        seed++) {
      Simulation simulation = new Simulation(seed);
      try {
        simulation.run();
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("-Dwatch.seed=" + seed, failure);
      }
      skipped += simulation.clients.stream().mapToLong(client -> client.skippedEvents).sum();
      compactions += simulation.clients.stream().mapToLong(client -> client.compactions).sum();
    }
    assertTrue(fixedSeed != null || (skipped > 0 && compactions > 0), "no client was behind");
  }

  private static final class Simulation {
    private final Random random;
    private final RandomWatchWorkload workload;
    private final WatchTestHarness harness;
    private final List<ClientAccount> accounts =
        List.of(new ClientAccount("a"), new ClientAccount("b"));
    private final List<MirrorClient> clients = new ArrayList<>();
    private final int readPercent;

    Simulation(long seed) {
      random = new Random(seed);
      workload = new RandomWatchWorkload(random);
      harness =
          new WatchTestHarness(workload.limits(), new InMemoryWatchHistory(), workload.shards());
      harness.model.maxValueBytes = seed % 4 == 0 ? 100 : Long.MAX_VALUE;
      readPercent = 3 + random.nextInt(40);
    }

    void run() {
      addClient();
      for (int step = 0; step < STEPS; step++) {
        step();
        checkAccounts();
      }
      clients.forEach(MirrorClient::catchUp);
      assertEquals(clients.size(), sum(Usage.SYNCED_WATCHERS));
      assertEquals(0, harness.store.stats().queuedBytes());
      clients.forEach(client -> client.stream.close());
      harness.runUntilIdle();
      for (ClientAccount account : accounts) {
        for (Usage usage : Usage.values()) {
          assertEquals(0, account.get(usage), usage::toString);
        }
      }
    }

    private void checkAccounts() {
      WatchStats stats = harness.store.stats();
      assertEquals(stats.streams(), sum(Usage.WATCH_STREAMS));
      assertEquals(stats.victims(), sum(Usage.VICTIM_WATCHERS));
      assertEquals(
          stats.synced() + stats.unsynced(),
          sum(Usage.SYNCED_WATCHERS) + sum(Usage.UNSYNCED_WATCHERS));
    }

    private long sum(Usage usage) {
      return accounts.stream().mapToLong(account -> account.get(usage)).sum();
    }

    private void step() {
      int roll = random.nextInt(100);
      if (roll < 25) {
        harness.write(workload.ops().toArray(InMemoryWatchHistory.Op[]::new));
      } else if (roll < 55) {
        workload.shardOf(harness.store).doWork();
      } else if (roll < 75) {
        workload.shardOf(harness.store).stepCatchUpWorker();
      } else if (roll < 93) {
        clients.stream()
            .filter(client -> random.nextInt(100) < readPercent)
            .forEach(
                client -> client.read(random.nextBoolean() ? 1 << 20 : 1 + random.nextInt(60)));
      } else {
        rareStep(clients.get(random.nextInt(clients.size())));
      }
    }

    private void rareStep(MirrorClient client) {
      switch (random.nextInt(8)) {
        case 0 ->
            harness.compact(
                Math.max(
                    harness.model.compactRevision(),
                    harness.model.revision() - random.nextInt(100)));
        case 1 -> {
          for (int i = random.nextInt(30); i > 0; i--) {
            harness.model.write(workload.ops());
          }
          harness.store.restore();
        }
        case 2 -> harness.advanceClock(Duration.ofMillis(400));
        case 3 -> client.stream.requestProgressAll();
        case 4 -> client.reconnect();
        case 5 -> addClient();
        default -> harness.runUntilIdle();
      }
    }

    private void addClient() {
      long start = 1 + random.nextInt((int) harness.model.revision());
      WatchSpec spec = workload.spec(start, 0, random.nextInt(3) == 0);
      while (spec.range().isEmpty()) {
        spec = workload.spec(start, 0, false);
      }
      WatchOptions options =
          MirrorClient.options(
              Priority.values()[random.nextInt(3)], random.nextInt(4) > 0, random.nextInt(3) == 0);
      clients.add(
          new MirrorClient(
              harness,
              accounts.get(random.nextInt(2)),
              WatchTestHarness.withOptions(spec, options)));
    }
  }
}
