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
 * Three members with real stores that apply one log, each at its own pace, with snapshot installs
 * and restarts; watches that roam between them, beside streams that stay. No threads: the seed
 * decides on each step. {@code -Dwatch.seed=n} runs one seed, {@code -Dwatch.seeds=n} that many.
 */
final class MultiMemberWatchSimulationTest {
  private static final int MEMBERS = 3;
  private static final int STEPS = 1_500;

  @TempDir Path directory;

  @Test
  @Tag("simulation")
  void watchesResumeOnAnyMember() {
    play(Integer.getInteger("watch.seeds", 15));
  }

  @Test
  @Tag("long")
  void watchesResumeOnAnyMemberForLong() {
    play(700);
  }

  private void play(int seeds) {
    Long only = Long.getLong("watch.seed");
    long[] met = new long[5];
    for (long seed = only == null ? 1 : only; seed <= (only == null ? seeds : only); seed++) {
      try (Simulation run = new Simulation(seed, directory.resolve("seed" + seed))) {
        run.play();
        run.count(met);
      } catch (AssertionError | RuntimeException broken) {
        throw new AssertionError("-Dwatch.seed=" + seed, broken);
      }
    }
    assertTrue(
        only != null || Arrays.stream(met).allMatch(count -> count > 0),
        MultiMemberWatchSimulationTest::notMet);
  }

  private static String notMet() {
    return "a simulation without disk reads, overflows, compacted watches, progress or installs";
  }

  private static final class Simulation implements AutoCloseable {
    private final Random random;
    private final RandomWatchWorkload work;
    private final Path directory;
    private final InMemoryWatchHistory model = new InMemoryWatchHistory();
    private final List<SimulatedWatchMember.Entry> log = new ArrayList<>();
    private final List<SimulatedWatchMember> members = new ArrayList<>();
    private final List<ResumingWatch> roaming = new ArrayList<>();
    private final int readPercent;
    private long now = Long.MAX_VALUE - 1_000; // close to where nanosecond clocks wrap

    Simulation(long seed, Path directory) {
      this.random = new Random(seed);
      this.work = new RandomWatchWorkload(random);
      this.directory = directory;
      this.readPercent = 5 + random.nextInt(60);
      for (int i = 0; i < MEMBERS; i++) {
        Path place = directory.resolve("m" + i);
        createDirectories(place);
        members.add(new SimulatedWatchMember(place, log, work.limits(), () -> now));
      }
      for (int i = 0; i < 4; i++) {
        roaming.add(new ResumingWatch(work.spec(random.nextInt(2), 0, random.nextBoolean())));
      }
    }

    private static void createDirectories(Path place) {
      try {
        Files.createDirectories(place);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    void play() {
      for (int step = 0; step < STEPS; step++) {
        step();
        members.forEach(SimulatedWatchMember::checkGauges);
      }
      roaming.forEach(watch -> watch.move(any().open(model)));
      members.forEach(SimulatedWatchMember::settle);
      EventLog events = model.log();
      for (SimulatedWatchMember member : members) {
        assertEquals(model.revision(), member.revision());
        for (VerifyingWatchClient probe : member.probes()) {
          probe.checkComplete();
          probe.judge(events, model.revision());
        }
      }
      roaming.forEach(watch -> watch.check(model));
      for (SimulatedWatchMember member : members) {
        List.copyOf(member.probes()).forEach(member::forget);
        member.run();
        member.checkNothingLeft();
      }
    }

    void count(long[] met) {
      for (SimulatedWatchMember member : members) {
        WatchStats gauges = member.watch().gauges();
        met[0] += gauges.diskRevisions();
        met[1] += gauges.overflows();
        met[2] += gauges.compactCancels();
        met[3] += gauges.progressAnswered();
        met[4] += member.installs();
      }
    }

    private void step() {
      int dice = random.nextInt(1_000);
      if (dice < 200) {
        write();
      } else if (dice < 400) {
        apply();
      } else if (dice < 550) {
        any().turn();
      } else if (dice < 620) {
        any().cursorTurn();
      } else if (dice < 820) {
        readSome();
      } else if (dice < 880) {
        create();
      } else if (dice < 920) {
        cancel();
      } else if (dice < 950) {
        ask();
      } else {
        rare(dice - 950);
      }
    }

    private void rare(int dice) {
      if (dice < 8) {
        compact();
      } else if (dice < 11) {
        any().install(any());
      } else if (dice < 13) {
        any().restart();
      } else if (dice < 25) {
        roam();
      } else if (dice < 32) {
        now += Duration.ofMillis(random.nextInt(400)).toNanos();
      } else if (dice < 36) {
        any().run();
      } else {
        openOrClose();
      }
    }

    private void write() {
      List<RevisionBatch> batches = new ArrayList<>();
      List<List<InMemoryWatchHistory.Op>> commands = new ArrayList<>();
      int count = 1 + random.nextInt(4);
      for (int i = 0; i < count; i++) {
        List<InMemoryWatchHistory.Op> ops = work.ops();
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
      SimulatedWatchMember member = any();
      int entries = 1 + random.nextInt(8);
      for (int i = 0; i < entries; i++) {
        member.apply();
      }
    }

    private void readSome() {
      for (SimulatedWatchMember member : members) {
        for (VerifyingWatchClient probe : member.probes()) {
          if (random.nextInt(100) < readPercent) {
            int count = random.nextInt(8);
            for (int i = 0; i < count; i++) {
              probe.read();
            }
          }
        }
      }
    }

    private void create() {
      SimulatedWatchMember member = any();
      stream(member).create(work.spec(member.history()));
    }

    private void cancel() {
      VerifyingWatchClient probe = stream(any());
      List<Long> ids = new ArrayList<>(probe.all().keySet());
      if (!ids.isEmpty() && !roams(probe)) {
        long id = ids.get(random.nextInt(ids.size()));
        probe.cancel(id);
        if (random.nextBoolean()) {
          probe.create(WatchTestHarness.watch(WatchTestHarness.key("kz"), 0, id == 0 ? 7 : id));
        }
      }
    }

    private void ask() {
      stream(any()).progress();
    }

    /** Somebody's connection breaks, or its stream ended with a restart, and it goes elsewhere. */
    private void roam() {
      ResumingWatch watch = roaming.get(random.nextInt(roaming.size()));
      for (SimulatedWatchMember member : members) {
        VerifyingWatchClient probe = watch.probe();
        if (probe != null && member.serves(probe)) {
          watch.takeIn();
          member.forget(probe);
        }
      }
      watch.move(any().open(model));
    }

    private void openOrClose() {
      SimulatedWatchMember member = any();
      if (member.probes().size() < 5) {
        member.open(model);
        return;
      }
      VerifyingWatchClient probe = member.probes().get(random.nextInt(member.probes().size()));
      if (!roams(probe)) {
        member.forget(probe);
      }
    }

    private boolean roams(VerifyingWatchClient probe) {
      return roaming.stream().anyMatch(watch -> watch.probe() == probe);
    }

    private SimulatedWatchMember any() {
      return members.get(random.nextInt(members.size()));
    }

    /** One of the member's streams; a roaming watch's own stream is left to it. */
    private VerifyingWatchClient stream(SimulatedWatchMember member) {
      List<VerifyingWatchClient> shared =
          member.probes().stream().filter(probe -> !roams(probe)).toList();
      return shared.isEmpty() ? member.open(model) : shared.get(random.nextInt(shared.size()));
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
