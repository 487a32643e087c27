package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.checker.EventLog;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.model.WatchStats;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates three members with real stores that apply one log at different speeds, with snapshot
 * installs and restarts. Some watches resume on other members while other streams stay connected.
 * The simulation is single-threaded, and the seed determines every step. {@code -Dwatch.seed=n}
 * runs one seed, and {@code -Dmembers.seeds=n} runs n seeds.
 */
final class MultiMemberWatchSimulationTest {
  private static final int MEMBERS = 3;
  private static final int STEPS = 1_500;

  @TempDir Path directory;

  @Test
  @Tag("simulation")
  void watchesResumeOnAnyMember() {
    simulate(Integer.getInteger("members.seeds", 15));
  }

  @Test
  @Tag("long")
  void watchesResumeOnAnyMemberWithManySeeds() {
    simulate(700);
  }

  private void simulate(int seeds) {
    Long fixedSeed = Long.getLong("watch.seed");
    long[] coverage = new long[5];
    for (long seed = fixedSeed == null ? 1 : fixedSeed;
        seed <= (fixedSeed == null ? seeds : fixedSeed);
        seed++) {
      try (Simulation simulation = new Simulation(seed, directory.resolve("seed" + seed))) {
        simulation.simulate();
        simulation.addCoverage(coverage);
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("-Dwatch.seed=" + seed, failure);
      }
    }
    assertTrue(
        fixedSeed != null || Arrays.stream(coverage).allMatch(count -> count > 0),
        MultiMemberWatchSimulationTest::missingCoverageMessage);
  }

  private static String missingCoverageMessage() {
    return "the simulation did not cover all of: disk reads, victims, compacted"
        + " watchers, progress notifications, snapshot installs";
  }

  private static final class Simulation implements AutoCloseable {
    private final Random random;
    private final RandomWatchWorkload workload;
    private final Path directory;
    private final InMemoryWatchHistory model = new InMemoryWatchHistory();
    private final List<SimulatedWatchMember.Entry> log = new ArrayList<>();
    private final List<SimulatedWatchMember> members = new ArrayList<>();
    private final List<ResumingWatch> resumingWatches = new ArrayList<>();
    private final int readPercent;
    private long now = Long.MAX_VALUE - 1_000; // Start just before the nanosecond clock overflows.

    Simulation(long seed, Path directory) {
      this.random = new Random(seed);
      this.workload = new RandomWatchWorkload(random);
      this.directory = directory;
      this.readPercent = 5 + random.nextInt(60);
      for (int i = 0; i < MEMBERS; i++) {
        Path memberDirectory = directory.resolve("m" + i);
        createDirectories(memberDirectory);
        members.add(
            new SimulatedWatchMember(
                memberDirectory, log, workload.limits(), workload.shards(), () -> now));
      }
      for (int i = 0; i < 4; i++) {
        resumingWatches.add(
            new ResumingWatch(workload.spec(random.nextInt(2), 0, random.nextBoolean())));
      }
    }

    private static void createDirectories(Path memberDirectory) {
      try {
        Files.createDirectories(memberDirectory);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    void simulate() {
      for (int step = 0; step < STEPS; step++) {
        step();
        members.forEach(SimulatedWatchMember::checkStats);
      }
      resumingWatches.forEach(watch -> watch.resumeOn(randomMember().newClient(model)));
      members.forEach(SimulatedWatchMember::applyAndDrainAll);
      EventLog events = model.eventLog();
      for (SimulatedWatchMember member : members) {
        assertEquals(model.revision(), member.revision());
        for (VerifyingWatchClient client : member.clients()) {
          client.checkComplete();
          client.verifyAgainstLog(events, model.revision());
        }
      }
      resumingWatches.forEach(watch -> watch.check(model));
      for (SimulatedWatchMember member : members) {
        List.copyOf(member.clients()).forEach(member::removeClient);
        member.runUntilIdle();
        member.checkNoLeaks();
      }
    }

    void addCoverage(long[] coverage) {
      for (SimulatedWatchMember member : members) {
        WatchStats stats = member.watch().stats();
        coverage[0] += stats.revisionsReadFromDisk();
        coverage[1] += stats.victimTransitions();
        coverage[2] += stats.compactCancels();
        coverage[3] += stats.progressAllSent();
        coverage[4] += member.snapshotInstalls();
      }
    }

    private void step() {
      int roll = random.nextInt(1_000);
      if (roll < 200) {
        write();
      } else if (roll < 400) {
        apply();
      } else if (roll < 550) {
        workload.shardOf(randomMember().watch()).doWork();
      } else if (roll < 620) {
        workload.shardOf(randomMember().watch()).stepCatchUpWorker();
      } else if (roll < 820) {
        readSome();
      } else if (roll < 880) {
        create();
      } else if (roll < 920) {
        cancel();
      } else if (roll < 950) {
        requestProgress();
      } else {
        rareStep(roll - 950);
      }
    }

    private void rareStep(int roll) {
      if (roll < 8) {
        compact();
      } else if (roll < 11) {
        randomMember().installSnapshotFrom(randomMember());
      } else if (roll < 13) {
        randomMember().restart();
      } else if (roll < 25) {
        reconnectWatch();
      } else if (roll < 32) {
        now += Duration.ofMillis(random.nextInt(400)).toNanos();
      } else if (roll < 36) {
        randomMember().runUntilIdle();
      } else {
        openOrClose();
      }
    }

    private void write() {
      List<RevisionBatch> batches = new ArrayList<>();
      List<List<InMemoryWatchHistory.Op>> commands = new ArrayList<>();
      int count = 1 + random.nextInt(4);
      for (int i = 0; i < count; i++) {
        List<InMemoryWatchHistory.Op> ops = workload.ops();
        RevisionBatch batch = model.write(ops);
        commands.add(ops);
        if (batch != null) {
          batches.add(batch);
        }
      }
      log.add(new SimulatedWatchMember.Entry(batches, commands, 0));
    }

    private void compact() {
      long low = Math.max(1, model.compactRevision() + 1);
      long high = model.revision();
      if (low <= high) {
        long at = low + (long) (random.nextDouble() * (high - low + 1));
        model.compact(at);
        log.add(new SimulatedWatchMember.Entry(List.of(), List.of(), at));
      }
    }

    private void apply() {
      SimulatedWatchMember member = randomMember();
      int entries = 1 + random.nextInt(8);
      for (int i = 0; i < entries; i++) {
        member.apply();
      }
    }

    private void readSome() {
      for (SimulatedWatchMember member : members) {
        for (VerifyingWatchClient client : member.clients()) {
          if (random.nextInt(100) < readPercent) {
            int count = random.nextInt(8);
            for (int i = 0; i < count; i++) {
              client.read(random.nextBoolean() ? Integer.MAX_VALUE : 1 + random.nextInt(60));
            }
          }
        }
      }
    }

    private void create() {
      SimulatedWatchMember member = randomMember();
      randomClient(member).create(workload.spec(member.history()));
    }

    private void cancel() {
      VerifyingWatchClient client = randomClient(randomMember());
      List<Long> ids = new ArrayList<>(client.watchers().keySet());
      if (!ids.isEmpty() && !hasResumingWatch(client)) {
        long id = ids.get(random.nextInt(ids.size()));
        client.cancel(id);
        if (random.nextBoolean()) {
          client.create(WatchTestHarness.watch(WatchTestHarness.key("kz"), 0, id == 0 ? 7 : id));
        }
      }
    }

    private void requestProgress() {
      randomClient(randomMember()).progress();
    }

    /**
     * Disconnects a resuming watch, unless a restart already has, and resumes it on a random
     * member.
     */
    private void reconnectWatch() {
      ResumingWatch watch = resumingWatches.get(random.nextInt(resumingWatches.size()));
      for (SimulatedWatchMember member : members) {
        VerifyingWatchClient client = watch.client();
        if (client != null && member.hasClient(client)) {
          watch.collectEvents();
          member.removeClient(client);
        }
      }
      watch.resumeOn(randomMember().newClient(model));
    }

    private void openOrClose() {
      SimulatedWatchMember member = randomMember();
      if (member.clients().size() < 5) {
        member.newClient(model);
        return;
      }
      VerifyingWatchClient client = member.clients().get(random.nextInt(member.clients().size()));
      if (!hasResumingWatch(client)) {
        member.removeClient(client);
      }
    }

    private boolean hasResumingWatch(VerifyingWatchClient client) {
      return resumingWatches.stream().anyMatch(watch -> watch.client() == client);
    }

    private SimulatedWatchMember randomMember() {
      return members.get(random.nextInt(members.size()));
    }

    /** Returns a random client of the member that no resuming watch uses. */
    private VerifyingWatchClient randomClient(SimulatedWatchMember member) {
      List<VerifyingWatchClient> shared =
          member.clients().stream().filter(client -> !hasResumingWatch(client)).toList();
      return shared.isEmpty() ? member.newClient(model) : shared.get(random.nextInt(shared.size()));
    }

    @Override
    public void close() {
      members.forEach(SimulatedWatchMember::close);
      deleteTree(directory);
    }

    private static void deleteTree(Path tree) {
      try (var paths = Files.walk(tree)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
