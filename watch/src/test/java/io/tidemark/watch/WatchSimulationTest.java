package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.model.WatchSpec;
import io.tidemark.watch.model.WatchStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A single-threaded simulation of random histories and schedules: writes, compactions, snapshot
 * installs, slow readers, cancels, reused IDs, progress requests and closed streams, on one to
 * three shards. A {@link VerifyingWatchClient} checks each stream against the model. {@code
 * -Dwatch.seed=n} runs one seed, and {@code -Dwatch.seeds=n} runs n seeds.
 */
final class WatchSimulationTest {
  private static final int STEPS = 700;

  @Test
  @Tag("simulation")
  void watchGuaranteesHoldUnderRandomSchedules() {
    simulate(Integer.getInteger("watch.seeds", 300), Long.MAX_VALUE);
  }

  /** Many revisions exceed the memory limit, so they are read in chunks. */
  @Test
  @Tag("simulation")
  void watchGuaranteesHoldWithLargeRevisions() {
    simulate(Integer.getInteger("watch.seeds", 60), 60);
  }

  @Test
  @Tag("long")
  void watchGuaranteesHoldForThreeMillionSteps() {
    simulate(3_000_000 / STEPS, Long.MAX_VALUE);
    simulate(1_000_000 / STEPS, 60);
  }

  private static void simulate(int seeds, long maxValueBytes) {
    Long fixedSeed = Long.getLong("watch.seed");
    for (long seed = fixedSeed == null ? 1 : fixedSeed;
        seed <= (fixedSeed == null ? seeds : fixedSeed);
        seed++) {
      try {
        new Simulation(seed, maxValueBytes).simulate();
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("-Dwatch.seed=" + seed, failure);
      }
    }
  }

  private static final class Simulation {
    private final Random random;
    private final RandomWatchWorkload workload;
    private final WatchTestHarness harness;
    private final List<VerifyingWatchClient> clients = new ArrayList<>();
    private final int readPercent;

    Simulation(long seed, long maxValueBytes) {
      this.random = new Random(seed);
      this.workload = new RandomWatchWorkload(random);
      this.harness =
          new WatchTestHarness(workload.limits(), new InMemoryWatchHistory(), workload.shards());
      harness.model.maxValueBytes = maxValueBytes;
      this.readPercent = 5 + random.nextInt(60);
    }

    void simulate() {
      for (int step = 0; step < STEPS; step++) {
        step();
        checkStats();
      }
      harness.checkComplete();
      assertEquals(
          0, harness.store.stats().queuedBytes(), "queuedBytes after all clients have read");
      WatchStats idle = harness.store.stats();
      assertEquals(
          idle.watchers(),
          idle.synced(),
          () -> "watchers are not synced although the store is idle: " + idle);
      clients.forEach(client -> client.stream().close());
      harness.runUntilIdle();
      WatchStats end = harness.store.stats();
      assertEquals(
          List.of(0, 0, 0, 0, 0),
          List.of(end.streams(), end.watchers(), end.synced(), end.unsynced(), end.victims()),
          () -> "gauges are not zero after all streams closed: " + end);
      assertEquals(0, end.queuedBytes());
      assertEquals(0, end.pendingEvents());
      assertEquals(0, harness.model.openSnapshots());
    }

    private void checkStats() {
      WatchStats now = harness.store.stats();
      assertEquals(now.watchers(), now.synced() + now.unsynced() + now.victims());
    }

    private void step() {
      int roll = random.nextInt(100);
      if (roll < 30) {
        write();
      } else if (roll < 50) {
        workload.shardOf(harness.store).doWork();
      } else if (roll < 58) {
        workload.shardOf(harness.store).stepCatchUpWorker();
      } else if (roll < 80) {
        readSome();
      } else if (roll < 88) {
        create();
      } else if (roll < 92) {
        cancel();
      } else if (roll < 95) {
        randomClient().progress();
      } else {
        rareStep();
      }
    }

    private void rareStep() {
      switch (random.nextInt(6)) {
        case 0 -> compact();
        case 1 -> restore();
        case 2 ->
            harness.advanceClock(Duration.ofMillis(random.nextInt(400 << random.nextInt(11))));
        case 3 -> openStream();
        case 4 -> close();
        default -> harness.runUntilIdle();
      }
    }

    private void write() {
      List<RevisionBatch> entry = new ArrayList<>();
      int commands = 1 + random.nextInt(4);
      for (int i = 0; i < commands; i++) {
        RevisionBatch batch = harness.model.write(workload.ops());
        if (batch != null) {
          entry.add(batch);
        }
      }
      harness.publish(entry);
    }

    private void readSome() {
      for (VerifyingWatchClient client : clients) {
        if (random.nextInt(100) < readPercent) {
          int count = random.nextInt(8);
          for (int i = 0; i < count; i++) {
            client.read(random.nextBoolean() ? Integer.MAX_VALUE : 1 + random.nextInt(60));
          }
        }
      }
      clients.removeIf(client -> client.aborted);
    }

    private void create() {
      randomClient().create(workload.spec(harness.model));
    }

    private void cancel() {
      VerifyingWatchClient client = randomClient();
      List<Long> ids = new ArrayList<>(client.watchers().keySet());
      if (!ids.isEmpty()) {
        long id = ids.get(random.nextInt(ids.size()));
        client.cancel(id);
        if (random.nextBoolean()) {
          // Reuse the ID immediately for another key; no message of the old watcher may appear.
          WatchSpec reuse = WatchTestHarness.watch(WatchTestHarness.key("kz"), 0, id == 0 ? 7 : id);
          client.create(reuse);
        }
      }
    }

    private void compact() {
      long now = harness.model.revision();
      long low = Math.max(1, harness.model.compactRevision() + 1);
      if (low <= now) {
        harness.compact(low + (long) (random.nextDouble() * (now - low + 1)));
      }
    }

    private void restore() {
      int ahead = random.nextInt(40);
      for (int i = 0; i < ahead; i++) {
        harness.model.write(workload.ops());
      }
      if (random.nextBoolean()) {
        long now = harness.model.revision();
        harness.model.compact(Math.max(harness.model.compactRevision(), now - random.nextInt(30)));
      }
      harness.store.restore();
      assertEquals(0, harness.store.stats().synced(), "synced watchers right after the restore");
    }

    private void openStream() {
      if (clients.size() < 5) {
        clients.add(harness.newClient());
      }
    }

    private void close() {
      if (clients.size() > 1) {
        VerifyingWatchClient client = clients.remove(random.nextInt(clients.size()));
        harness.removeClient(client);
        client.stream().close();
        assertTrue(client.readAll().isEmpty(), "a closed stream returned messages");
      }
    }

    private VerifyingWatchClient randomClient() {
      if (clients.isEmpty()) {
        openStream();
      }
      return clients.get(random.nextInt(clients.size()));
    }
  }
}
