package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.it.backup.ModelHistory.Change;
import io.tidemark.it.backup.RestoreChecker.Range;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.MemberClock;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects random faults into three members and their archive. After each, it compares restores of
 * every timeline with a model of the history. {@code -Dit.seed=N} repeats the faults and requests.
 */
@Tag("long")
@ResourceIntensive
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init")
final class ArchiveChaosIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SNAPSHOT_INTERVAL = Duration.ofSeconds(3);
  private static final Duration RETENTION = Duration.ofSeconds(10);

  /** A member has read a new clock offset after this long. */
  private static final Duration CLOCK_DELAY = Duration.ofSeconds(2);

  private static final List<Integer> MEMBERS = List.of(0, 1, 2);
  private static final Pattern MOD_REVISION = Pattern.compile("\"mod_revision\":(\\d+)");

  private enum Fault {
    CLOCK_JUMP,
    ROLLBACK,
    MASS_DELETION,
    LARGE_VALUES,
    IDLE,
    DAMAGE,
    LEADER_KILL,
    OUTAGE,
    COMPACTION
  }

  private enum Damage {
    DELETE,
    TRUNCATE,
    FLIP,
    REPLACE
  }

  private record VolumeCopy(Path directory, ModelHistory history) {}

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @TempDir Path directory;
  private final long seed = Long.getLong("it.seed", System.nanoTime());
  private final Random random = new Random(seed);

  /** For choices that depend on timing, which must not change the faults and requests of a seed. */
  private final Random sampling = new Random(~seed);

  private ArchiveFixture archive;
  private ProcessCluster cluster;
  private ModelWorkload workload;
  private final List<VolumeCopy> volumeCopies = new ArrayList<>();
  private int wrongClock = -1;
  private int damages;
  private int comparedReads;

  /** The branch of the history that last added an object to each timeline. */
  private final Map<String, ModelHistory> branches = new TreeMap<>();

  private final Set<Path> seenObjects = new HashSet<>();

  /** The changes that must be restorable, each with a time at which it was still the last one. */
  private final Map<Change, Long> retained = new HashMap<>();

  /** The ranges of the timelines that a rollback has left behind. */
  private final Map<String, List<Range>> abandoned = new HashMap<>();

  private Change lastArchived;

  @Test
  void everyRestoreMatchesTheModel() throws Exception {
    assumeTrue(MemberClock.isAvailable(), "needs libfaketime");
    System.out.println("-Dit.seed=" + seed);
    Files.createDirectories(directory.resolve("share/archive"));
    mount("share");
    archive = ArchiveFixture.create(directory.resolve("mount/archive").toString(), directory);
    cluster =
        clusters.start(
            ClusterSpec.of(MEMBERS.size())
                .withFakeClocks()
                .flags(archive.memberFlags())
                .flags(
                    "--backup-interval=100ms",
                    "--backup-snapshot-interval=" + SNAPSHOT_INTERVAL.toSeconds() + "s",
                    "--backup-retention=" + RETENTION.toSeconds() + "s",
                    "--snapshot-count=100",
                    "--snapshot-catchup-entries=150",
                    "--bcrypt-cost=4"));
    workload = new ModelWorkload(cluster, random);
    copyVolumes();
    write(20);
    awaitHealthyBackup();
    lastArchived = workload.history().lastChange();

    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    faults.addAll(List.of(Fault.ROLLBACK, Fault.DAMAGE, pick(faults, random)));
    Collections.shuffle(faults, random);
    for (Fault fault : faults) {
      runRound(fault);
    }
    assertTrue(comparedReads > 0, "get --at was compared with a restore");
  }

  /** Injects a fault, sometimes with a wrong clock or during an outage, and checks the archive. */
  private void runRound(Fault fault) throws Exception {
    boolean jump = fault == Fault.CLOCK_JUMP || random.nextInt(6) == 0;
    boolean outage = fault == Fault.OUTAGE || random.nextInt(6) == 0;
    System.out.printf("%s %s, clock jump: %s, outage: %s%n", Instant.now(), fault, jump, outage);
    List<Long> gapsBefore = gaps();
    setClocks(jump);
    if (outage) {
      mount("key"); // a regular file, so every access fails
    }
    if (random.nextInt(3) == 0) {
      copyVolumes();
    }
    inject(fault, outage);
    mount("share");

    if (fault == Fault.DAMAGE) {
      // The metrics show damage only after the leader's next listing.
      Await.until("the repair of the archive", TIMEOUT, this::restoresLastChange);
      retained.clear();
      abandoned.clear();
    }
    awaitHealthyBackup();
    List<Change> changes = workload.history().changes();
    int previous = changes.indexOf(lastArchived);
    if (previous < 0) {
      assertTrue(gaps().stream().anyMatch(n -> n > 0), "lost archived writes raise the alert");
    }
    boolean mayHaveGap =
        fault == Fault.ROLLBACK || fault == Fault.DAMAGE || (outage && !gaps().equals(gapsBefore));
    for (int i = previous; !mayHaveGap && i < changes.size() - 1; i++) {
      retained.put(changes.get(i), changes.get(i + 1).sentMillis());
    }
    lastArchived = workload.history().lastChange();
    retained.put(lastArchived, System.currentTimeMillis());
    checkArchive();

    if (fault == Fault.MASS_DELETION || fault == Fault.LARGE_VALUES) {
      // Keeps the restores of later rounds short.
      workload.deletePrefix("large/");
      workload.put(List.of("compacted"), ByteString.EMPTY, 0);
      workload.compact(workload.history().newest().revision);
    }
  }

  private void inject(Fault fault, boolean outage) throws Exception {
    switch (fault) {
      case CLOCK_JUMP -> write(150);
      case ROLLBACK -> {
        write(20);
        if (!outage) {
          awaitHealthyBackup();
          lastArchived = workload.history().lastChange();
        }
        rollBack(pick(volumeCopies, random));
        write(40);
      }
      case MASS_DELETION -> deleteManyKeys();
      case LARGE_VALUES -> {
        for (int i = 0; i < 5; i++) {
          ByteString value = workload.randomBytes(random.nextInt(500_000, 1_500_000));
          workload.put(List.of("large/" + random.nextInt(3)), value, 0);
          write(5);
        }
        workload.deletePrefix("large/" + random.nextInt(3));
      }
      case IDLE -> {
        // The leader writes the checkpoints of unrenewed leases to the log.
        List.copyOf(workload.history().newest().leaseTtls.keySet()).forEach(workload::toggleLease);
        awaitEndOfRetention(outage);
      }
      case DAMAGE -> {
        write(random.nextBoolean() ? 0 : 40);
        mount("share");
        damage(share(), true);
        damage(share(), false);
      }
      case LEADER_KILL -> {
        write(20);
        int leader = Await.value("a leader", TIMEOUT, () -> leaders().findAny().orElse(null));
        cluster.kill(leader);
        cluster.allBut(leader).forEach(workload::awaitServing);
        write(20);
        cluster.member(leader).start();
        workload.awaitServing(leader);
      }
      case OUTAGE -> {
        // The longer outage outlasts the members' logs.
        for (int i = random.nextBoolean() ? 20 : 400; i > 0; i--) {
          workload.put(List.of("outage"), ByteString.copyFrom(new byte[20_000]), 0);
        }
        write(20);
      }
      case COMPACTION -> {
        write(40);
        ModelState state = workload.history().newest();
        workload.compact(Math.max(state.compactRevision + 1, state.revision - random.nextInt(30)));
        write(random.nextInt(20));
      }
    }
  }

  /** Waits until the leader has counted more idle time than the retention. */
  private void awaitEndOfRetention(boolean outage) {
    if (outage) {
      double end = lagSeconds() + RETENTION.plus(SNAPSHOT_INTERVAL).plusSeconds(1).toSeconds();
      Await.until("the lag to exceed the retention", TIMEOUT, () -> lagSeconds() > end);
      return;
    }
    awaitHealthyBackup();
    List<ArchiveFixture.Range> ranges = archive.ranges();
    String timeline = ranges.get(ranges.size() - 1).timeline();
    Await.until(
        "the expiry of all but one snapshot",
        TIMEOUT,
        () -> objects(share()).stream().filter(o -> timelineOf(o).equals(timeline)).count() == 1);
  }

  private double lagSeconds() {
    return MEMBERS.stream()
        .mapToDouble(i -> cluster.metrics(i).get("tidemark_backup_lag_seconds"))
        .max()
        .orElseThrow();
  }

  /** Sends requests slowly enough that they fill several segments. */
  private void write(int requests) throws InterruptedException {
    for (int i = 0; i < requests; i++) {
      workload.sendRandom();
      Thread.sleep(10);
    }
  }

  /** Deletes more keys than one write batch holds, as a range or with their lease. */
  private void deleteManyKeys() throws InterruptedException {
    long lease = 100;
    workload.toggleLease(lease);
    ByteString value = ByteString.copyFromUtf8("v".repeat(400));
    for (int i = 0; i < 100; i++) {
      workload.put(ModelWorkload.names("many/" + i + "/", 128), value, lease);
    }
    write(10);
    if (random.nextBoolean()) {
      workload.deletePrefix("many/");
    }
    workload.toggleLease(lease);
    write(10);
  }

  /** Corrects the wrong clock, and optionally moves one by two hours to a year. */
  private void setClocks(boolean jump) {
    if (wrongClock >= 0) {
      cluster.clock(wrongClock).setOffset(Duration.ZERO);
      workload.distrustClocksUntil(System.currentTimeMillis() + CLOCK_DELAY.toMillis());
    }
    wrongClock = jump ? pick(MEMBERS, random) : -1;
    if (jump) {
      workload.distrustClocksUntil(Long.MAX_VALUE);
      int hours = pick(List.of(2, 24, 30 * 24, 365 * 24), random) * pick(List.of(1, -1), random);
      cluster.clock(wrongClock).setOffset(Duration.ofHours(hours));
    }
  }

  /** Points the members' path of the archive at another file. */
  private void mount(String target) throws IOException {
    Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve(target));
    Files.move(link, directory.resolve("mount"), StandardCopyOption.ATOMIC_MOVE);
  }

  private Path share() {
    return directory.resolve("share/archive");
  }

  /** Copies the data directories at one instant, as a snapshot of a group of volumes does. */
  private void copyVolumes() throws IOException {
    Path target = Files.createDirectory(directory.resolve("volumes" + volumeCopies.size()));
    MEMBERS.forEach(i -> cluster.member(i).pause());
    MEMBERS.forEach(i -> copy(cluster.member(i).spec().dataDir(), target.resolve("m" + i)));
    MEMBERS.forEach(i -> cluster.member(i).resume());
    MEMBERS.forEach(workload::awaitServing);
    volumeCopies.add(new VolumeCopy(target, workload.history().copy()));
  }

  private void rollBack(VolumeCopy volumes) {
    MEMBERS.forEach(cluster::kill);
    attributeNewObjects(objects(share()));
    for (int i : MEMBERS) {
      Path dataDir = cluster.member(i).spec().dataDir();
      Directories.deleteRecursively(dataDir);
      copy(volumes.directory().resolve("m" + i), dataDir);
    }
    workload.continueFrom(volumes.history());
    MEMBERS.forEach(i -> cluster.member(i).start());
    MEMBERS.forEach(workload::awaitServing);
  }

  private static void copy(Path from, Path to) {
    Result result = ExternalCommand.of("cp", "-a", from.toString(), to.toString()).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
  }

  /**
   * Damages the newest snapshot or segment, or any object, each time in the next way. Returns its
   * timeline.
   */
  private String damage(Path root, boolean newest) throws IOException {
    while (true) {
      Await.until("an object", TIMEOUT, () -> !objects(root).isEmpty());
      List<Path> objects = objects(root);
      String kind = pick(List.of("snapshots", "log"), sampling);
      Comparator<Path> byKindAndAge =
          Comparator.comparing((Path o) -> o.startsWith(kind))
              .thenComparingLong(o -> root.resolve(o).toFile().lastModified());
      Path object = newest ? Collections.max(objects, byKindAndAge) : pick(objects, sampling);
      Damage damage = Damage.values()[Math.floorMod(seed + damages, Damage.values().length)];
      try {
        byte[] bytes = Files.readAllBytes(root.resolve(object));
        int position = sampling.nextInt(Math.max(1, bytes.length));
        if (damage == Damage.FLIP && bytes.length > 0) {
          bytes[position] ^= (byte) (1 << sampling.nextInt(Byte.SIZE));
        } else if (damage == Damage.REPLACE && objects.size() > 1) {
          List<Path> others = objects.stream().filter(other -> !other.equals(object)).toList();
          bytes = Files.readAllBytes(root.resolve(pick(others, sampling)));
        } else {
          bytes = Arrays.copyOf(bytes, position);
        }
        if (damage == Damage.DELETE) {
          Files.delete(root.resolve(object));
        } else {
          // A copy of the archive shares its files with the original.
          Path file = Files.write(directory.resolve("damaged"), bytes);
          Files.move(file, root.resolve(object), StandardCopyOption.ATOMIC_MOVE);
        }
      } catch (NoSuchFileException expired) {
        continue;
      }
      damages++;
      System.out.println("  " + damage + " " + directory.relativize(root.resolve(object)));
      return timelineOf(object);
    }
  }

  private Stream<Integer> leaders() {
    return MEMBERS.stream().filter(i -> cluster.metrics(i).get("etcd_server_is_leader") == 1);
  }

  private List<Long> gaps() {
    return MEMBERS.stream().map(i -> cluster.metrics(i).get("tidemark_backup_gaps_total")).toList();
  }

  /** Waits until the metrics claim a restorable point after the last change. */
  private void awaitHealthyBackup() {
    Change last = workload.history().lastChange();
    Await.until(
        "a healthy backup of revision " + last.revision(),
        TIMEOUT,
        () -> {
          long ageSeconds = (System.currentTimeMillis() - last.acknowledgedMillis()) / 1000;
          return ageSeconds > 0
              && MEMBERS.stream()
                  .map(cluster::metrics)
                  .anyMatch(metrics ->
                      metrics.get("tidemark_backup_restorable_revision") == last.revision()
                          && metrics.get("tidemark_backup_lag_seconds") < ageSeconds);
        });
  }

  private boolean restoresLastChange() {
    try {
      ArchiveFixture copy = copyArchive();
      for (String timeline : branches.keySet()) {
        if (isAbandoned(timeline)) {
          continue;
        }
        RestoreChecker checker = new RestoreChecker(copy, timeline, branch(timeline));
        if (checker.lists(workload.history().newest().revision)
            && isNewest(checker.checkLatest())) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean isNewest(@Nullable ModelState state) {
    return state != null && workload.history().newest().differences(state).isEmpty();
  }

  /** Checks a copy of the archive, and sometimes again after damaging that copy. */
  private void checkArchive() throws IOException {
    ArchiveFixture copy = copyArchive();
    long windowStart = System.currentTimeMillis() - RETENTION.toMillis();
    Map<String, RestoreChecker> checkers = new TreeMap<>();
    branches.forEach((id, branch) -> checkers.put(id, new RestoreChecker(copy, id, branch)));
    boolean restoresNewest = false;
    for (Map.Entry<String, RestoreChecker> entry : checkers.entrySet()) {
      String timeline = entry.getKey();
      RestoreChecker checker = entry.getValue();
      System.out.println("  " + timeline + " " + checker.ranges());
      if (!isAbandoned(timeline)) {
        abandoned.remove(timeline);
        checkReadOfThePast(checker);
      } else if (abandoned.putIfAbsent(timeline, checker.ranges()) != null) {
        assertEquals(abandoned.get(timeline), checker.ranges(), timeline);
        continue; // an earlier round has restored these ranges
      }
      restoresNewest |= isNewest(checker.checkLatest());
      checker.checkRevisions(sampling);
      checker.checkTimes(sampling);
    }
    assertTrue(restoresNewest, "a healthy backup restores the last change");

    retained.values().removeIf(millis -> millis < windowStart);
    for (Change change : retained.keySet()) {
      assertTrue(
          checkers.entrySet().stream()
              .filter(entry -> entry.getValue().lists(change.revision()))
              .anyMatch(entry -> branch(entry.getKey()).changes().contains(change)),
          "revision " + change.revision() + " is within the retention");
    }

    if (sampling.nextBoolean()) {
      String timeline = damage(Path.of(copy.url()), sampling.nextInt(4) == 0);
      RestoreChecker damaged = new RestoreChecker(copy, timeline, branch(timeline));
      damaged.checkLatest();
      damaged.checkRevisions(sampling);
      damaged.checkTimes(sampling);
    }
  }

  /** Compares {@code get --at} with {@code restore --to-time}, at a time with correct clocks. */
  private void checkReadOfThePast(RestoreChecker checker) {
    ModelHistory history = workload.history();
    List<Change> changes =
        history.changes().stream()
            .filter(change -> change.revision() > Math.max(1, history.newest().compactRevision))
            .filter(change -> checker.hasInside(change.revision()))
            .filter(history::clocksCorrectAround)
            .toList();
    if (changes.isEmpty()) {
      return;
    }
    Instant time = RestoreChecker.timeAfter(pick(changes, sampling));
    ModelState restored = Objects.requireNonNull(checker.checkTime(time));
    int member = (wrongClock + 1) % MEMBERS.size();
    String read =
        workload.ctl(member, "get", "--prefix", ModelWorkload.PREFIX, "--at=" + time, "-w", "json");
    assertEquals(
        restored.keys.entrySet().stream()
            .filter(key -> key.getKey().startsWith(ModelWorkload.PREFIX))
            .map(key -> key.getValue().modRevision())
            .toList(),
        MOD_REVISION.matcher(read).results().map(m -> Long.parseLong(m.group(1))).toList(),
        "get --at=" + time);
    comparedReads++;
  }

  /** Links the objects that the archive had at one instant, where the leader cannot delete them. */
  private ArchiveFixture copyArchive() throws IOException {
    Path copy = directory.resolve("copy");
    while (true) {
      Directories.deleteRecursively(Files.createDirectories(copy));
      List<Path> objects = objects(share());
      try {
        for (Path object : objects) {
          Files.createDirectories(copy.resolve(object.subpath(0, 2)));
          Files.createLink(copy.resolve(object), share().resolve(object));
        }
      } catch (NoSuchFileException expired) {
        continue;
      }
      if (objects.equals(objects(share()))) {
        attributeNewObjects(objects);
        return new ArchiveFixture(copy.toString(), archive.keyFile(), directory);
      }
    }
  }

  private void attributeNewObjects(List<Path> objects) {
    for (Path object : objects) {
      if (seenObjects.add(object)) {
        branches.put(timelineOf(object), workload.history());
      }
    }
  }

  private boolean isAbandoned(String timeline) {
    return !branch(timeline).equals(workload.history());
  }

  private ModelHistory branch(String timeline) {
    return Objects.requireNonNull(branches.get(timeline));
  }

  /** Lists the relative paths of the objects, without failing if the leader deletes one. */
  private static List<Path> objects(Path root) {
    return Stream.of(root.resolve("snapshots").toFile(), root.resolve("log").toFile())
        .flatMap(ArchiveChaosIT::children)
        .flatMap(ArchiveChaosIT::children)
        .map(file -> root.relativize(file.toPath()))
        .sorted()
        .toList();
  }

  private static Stream<File> children(File parent) {
    return Stream.ofNullable(parent.listFiles()).flatMap(Arrays::stream);
  }

  private static String timelineOf(Path object) {
    return object.getName(1).toString();
  }

  private static <T> T pick(List<T> list, Random from) {
    return list.get((int) (from.nextDouble() * list.size()));
  }
}
