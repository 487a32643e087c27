package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveObject;
import io.tidemark.backup.archive.Catalog;
import io.tidemark.it.backup.ArchiveFixture.Hash;
import io.tidemark.it.backup.ArchiveFixture.Range;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.MemberClock;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the continuous backup of one member across rollbacks, wrong clocks and lost objects. */
@Tag("operations")
@SuppressWarnings("NullAway.Init")
final class ArchiveRecoveryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @TempDir Path directory;
  private ArchiveFixture archive;
  private ProcessCluster cluster;

  @BeforeEach
  void createArchive() throws IOException {
    archive = ArchiveFixture.create(directory.resolve("archive").toString(), directory);
  }

  private ClusterSpec spec() {
    return ClusterSpec.of(1).flags(archive.memberFlags()).flags("--backup-interval=50ms");
  }

  private long metric(String name) {
    return cluster.metrics(0).get("tidemark_backup_" + name);
  }

  private Hash put(String key, String value) {
    cluster.client(0).put(key, value).orThrow();
    return Hash.of(cluster.client(0).hashKv(0).orThrow());
  }

  private Hash putAndArchive(String key, String value) {
    Hash hash = put(key, value);
    Await.until("the upload", TIMEOUT, () -> metric("restorable_revision") == hash.revision());
    return hash;
  }

  private List<ArchiveObject> list(String timeline, Function<Catalog, Stream<ArchiveObject>> kind) {
    try (Archive opened = Archive.open(archive.url(), archive.keyFile())) {
      return kind.apply(opened.catalog(timeline, "--timeline")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path file(ArchiveObject object) {
    return Path.of(archive.url(), object.name());
  }

  private static void copy(Path from, Path to) {

    assertEquals(
        0, ExternalCommand.of("cp", "-au", from.toString(), to.toString()).run(TIMEOUT).exitCode());
  }

  @Test
  void rolledBackClusterThatOvertakesALoneSnapshotStartsANewTimeline() throws IOException {
    cluster =
        clusters.startEmbedded(
            spec().flags("--backup-snapshot-interval=1ms", "--backup-retention=1ms"));
    putAndArchive("base", "");
    cluster.kill(0);
    Path dataDir = cluster.member(0).spec().dataDir();
    copy(dataDir, directory.resolve("copy"));

    cluster.restart(0);
    Hash lost = putAndArchive("key", "old");
    String timeline = archive.ranges().get(0).timeline();
    Await.until(
        "the expiry of all but one snapshot",
        TIMEOUT,
        () ->
            list(timeline, Catalog::objects).stream()
                .map(ArchiveObject::revision)
                .toList()
                .equals(List.of(lost.revision())));
    assertEquals(0, metric("gaps_total"), "a restart continues the timeline");
    cluster.kill(0);

    // Out of the archive's sight, the copy repeats the same terms, indexes and revisions.
    Files.move(dataDir, directory.resolve("original"));
    copy(directory.resolve("copy"), dataDir);
    var member = cluster.member(0).spec();
    cluster.member(0).setSpec(member.withFlags("--backup-url=" + directory.resolve("elsewhere")));
    cluster.restart(0);
    put("key", "new");
    cluster.kill(0);
    cluster.member(0).setSpec(member);
    cluster.restart(0);
    Hash live = putAndArchive("more", "");

    assertEquals(1, metric("gaps_total"));
    assertEquals(
        List.of(timeline, timeline + ".2"),
        archive.ranges().stream().map(Range::timeline).toList());
    assertEquals(lost, archive.restoreAndHash("--latest", "--timeline=" + timeline));
    cluster.kill(0);
    assertEquals(live, archive.restoreAndHash("--latest", "--timeline=" + timeline + ".2"));

    // Undoing the rollback loses writes too.
    Directories.deleteRecursively(dataDir);
    Files.move(directory.resolve("original"), dataDir);
    cluster.restart(0);
    putAndArchive("last", "");
    assertEquals(1, metric("gaps_total"));
    assertEquals(timeline + ".3", archive.ranges().get(2).timeline());
  }

  @Test
  void segmentOfACopyIsNeverRestoredUnaskedAndDoesNotStopTheBackup() throws IOException {
    cluster = clusters.startEmbedded(spec());
    putAndArchive("base", "");
    cluster.kill(0);
    Path dataDir = cluster.member(0).spec().dataDir();
    Path root = Path.of(archive.url());
    copy(dataDir, directory.resolve("copy"));
    copy(root, directory.resolve("common"));
    cluster.restart(0);
    putAndArchive("key", "copy");
    cluster.kill(0);

    // Neither sees the other's segments, as if both started at the same moment.
    Files.move(root, directory.resolve("other"));
    Files.move(directory.resolve("common"), root);
    Directories.deleteRecursively(dataDir);
    Files.move(directory.resolve("copy"), dataDir);
    cluster.restart(0);
    putAndArchive("key", "original");
    Hash live = putAndArchive("key", "later");
    ArchiveFixture merged =
        new ArchiveFixture(directory.resolve("other").toString(), archive.keyFile(), directory);
    copy(root.resolve("log/."), directory.resolve("other/log"));
    var refused = merged.run("restore", "--latest", "--output=" + directory.resolve("out"));
    assertTrue(
        refused.exitCode() == 1 && refused.err().contains("different copies"), refused::describe);
    assertRestoresWithoutTheOther(refused.err(), live);

    copy(directory.resolve("other/log/."), root.resolve("log"));
    Await.until("the alert", TIMEOUT, () -> metric("gaps_total") > 0);
    Await.until(
        "a new snapshot",
        TIMEOUT,
        () ->
            archive.run("restore", "--latest", "--output=" + directory.resolve("out")).exitCode()
                == 0);
    assertEquals(live, archive.restoreAndHash("--latest"));
  }

  /** Follows the error's remedy in a copy of the archive that has the segments of both clusters. */
  private void assertRestoresWithoutTheOther(String error, Hash live) throws IOException {
    Path pruned = directory.resolve("pruned");
    copy(directory.resolve("other"), pruned);
    Matcher named =
        Pattern.compile("(\\S+) and (\\S+) were written by different copies").matcher(error);
    assertTrue(named.find() && error.contains("move the other out of the archive"), error);
    boolean firstIsOurs = Files.exists(Path.of(archive.url(), named.group(1)));
    Files.delete(pruned.resolve(named.group(firstIsOurs ? 2 : 1)));
    assertEquals(
        live,
        new ArchiveFixture(pruned.toString(), archive.keyFile(), directory)
            .restoreAndHash("--latest"));
  }

  @Test
  void leaderReplacesEveryLostObjectThatTheLatestStateNeeds() throws IOException {
    cluster = clusters.startEmbedded(spec());
    putAndArchive("base", "");
    String timeline = archive.ranges().get(0).timeline();
    for (int loss = 1; loss <= 5; loss++) {
      putAndArchive("first", "v" + loss);
      Hash live = putAndArchive("second", "v" + loss);
      List<ArchiveObject> snapshots = list(timeline, Catalog::snapshots);
      List<ArchiveObject> segments = list(timeline, Catalog::segments);
      Path snapshot = file(snapshots.get(snapshots.size() - 1));
      Path segment = file(segments.get(segments.size() - 1));
      switch (loss) {
        case 1 -> Files.delete(segment);
        case 2 -> Files.write(segment, new byte[(int) Files.size(segment)]);
        case 3 -> Files.write(snapshot, new byte[0]);
        case 4 -> Files.delete(file(segments.get(segments.size() - 2)));
        default -> {
          Files.move(Path.of(archive.url()), directory.resolve("moved"));
          // Without this directory, the leader would wait for the archive to return.
          Files.createDirectories(Path.of(archive.url(), "snapshots"));
        }
      }
      long losses = loss;
      Await.until("the alert", TIMEOUT, () -> metric("gaps_total") == losses);
      Await.until(
          "a new snapshot",
          TIMEOUT,
          () ->
              !archive.ranges().isEmpty()
                  && list(timeline, Catalog::snapshots).stream()
                      .anyMatch(s -> s.revision() == live.revision()));
      assertEquals(live, archive.restoreAndHash("--latest"));
    }
  }

  @Test
  void clockJumpsDeleteNothingAndAffectNoOtherTime() {
    assumeTrue(MemberClock.isAvailable(), "needs libfaketime");
    cluster = clusters.start(spec().withFakeClocks().flags("--backup-snapshot-interval=200ms"));
    putAndArchive("key", "first");
    Range first = archive.ranges().get(0);
    Map<Instant, Hash> states = new LinkedHashMap<>();
    for (int days : new int[] {0, 365, 0, -365, 0}) {
      Duration offset = Duration.ofDays(days);
      cluster.clock(0).setOffset(offset);
      Await.until(
          "a snapshot with the new clock",
          TIMEOUT,
          () -> {
            put("key", "waiting");
            return list(first.timeline(), Catalog::snapshots).stream()
                .reduce((older, newer) -> newer)
                .filter(
                    s -> Duration.between(Instant.now().plus(offset), s.time()).abs().toDays() == 0)
                .isPresent();
          });
      if (days == 0) {
        Hash hash = put("key", "state " + states.size());
        Instant time = Instant.now();
        states.put(time, hash);
        Await.until(
            "the clock to advance",
            TIMEOUT,
            () -> System.currentTimeMillis() > time.toEpochMilli());
        putAndArchive("key", "mistake");
      }
    }

    assertEquals(List.of(first.from()), archive.ranges().stream().map(Range::from).toList());
    assertEquals(List.of(0L, 0L), List.of(metric("gaps_total"), metric("failures_total")));
    states.forEach((time, hash) -> {
      assertEquals(hash, archive.restoreAndHash("--to-time=" + time));
      String read =
          TidemarkctlRunner.of(
                  "--endpoints=" + cluster.endpoint(0), "get", "key", "--at=" + time, "-w", "json")
              .run()
              .out();
      assertTrue(read.contains("\"mod_revision\":" + hash.revision() + ","), read);
    });

    assertEveryCommandRefusesARepeatedTime();
  }

  private void assertEveryCommandRefusesARepeatedTime() {
    Instant time = Instant.ofEpochMilli(System.currentTimeMillis()).plus(Duration.ofMinutes(4));
    long first = putWithClockAhead(Duration.ofMinutes(5)) - 1;
    putWithClockAhead(Duration.ofMinutes(2));
    long second = putWithClockAhead(Duration.ofMinutes(8)) - 1;
    String endpoint = "--endpoints=" + cluster.endpoint(0);
    String expected =
        "Error: the time %s is ambiguous, because a clock went back or the members' clocks differ; it can mean revision %d or revision %d; give a revision instead, with --rev for get, or --to-revision for revert and backup restore"
            .formatted(time, first, second);
    for (var result :
        List.of(
            TidemarkctlRunner.of(endpoint, "get", "key", "--at=" + time).run(),
            TidemarkctlRunner.of(
                    endpoint, "revert", "key", "--to-time=" + time, "--plan-dir=" + directory)
                .run(),
            archive.run("restore", "--to-time=" + time, "--output=" + directory.resolve("out")))) {
      assertEquals(expected, result.err().strip());
      assertEquals(1, result.exitCode());
    }
  }

  /** Returns the first revision that has the time of the new clock. */
  private long putWithClockAhead(Duration offset) {
    cluster.clock(0).setOffset(offset);
    long[] revision = {0};
    Await.until(
        "a segment with the new clock",
        TIMEOUT,
        () -> {
          revision[0] = putAndArchive("key", "waiting").revision();
          List<ArchiveObject> segments = archive.segments();
          return Duration.between(
                      Instant.now().plus(offset), segments.get(segments.size() - 1).time())
                  .abs()
                  .toMinutes()
              == 0;
        });
    return revision[0];
  }
}
