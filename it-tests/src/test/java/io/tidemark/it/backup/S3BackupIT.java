package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.HashKVResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveObject;
import io.tidemark.it.backup.ArchiveFixture.Hash;
import io.tidemark.it.backup.ArchiveFixture.Range;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.chaos.ChaosConfig;
import io.tidemark.tools.chaos.ChaosRunner;
import io.tidemark.tools.chaos.checker.RecordingChecker;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the continuous backup of three members to a real S3 server, under faults. */
@Tag("long")
@ResourceIntensive
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class S3BackupIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration MAX_LOSS = Duration.ofSeconds(5);
  private static final int RESTORES = 50;
  private static final Set<Integer> ALL = Set.of(0, 1, 2);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @TempDir Path directory;
  private final ScheduledExecutorService background = Executors.newScheduledThreadPool(4);
  private S3Server s3;
  private ArchiveFixture archive;

  @BeforeEach
  void startS3() throws IOException {
    s3 = clusters.register(S3Server.start(Files.createDirectory(directory.resolve("s3"))));
    archive = ArchiveFixture.create(s3.url("cluster"), directory);
  }

  @AfterEach
  void stopBackground() {
    background.shutdownNow();
  }

  private ProcessCluster startCluster(String... flags) {
    return ClusterSpec.of(3)
        .flags(archive.memberFlags())
        .flags(flags)
        .start(member -> member.withEnvironment(s3.environment()));
  }

  private void repeat(long periodMillis, Runnable action) {
    var unused = background.scheduleWithFixedDelay(action, 0, periodMillis, TimeUnit.MILLISECONDS);
  }

  @Test
  void restoresToRandomRevisionsOfAChaosRunHaveTheClustersHash() throws Exception {
    long seed = Long.getLong("it.seed", System.nanoTime());
    System.out.println("-Dit.seed=" + seed);
    Map<Long, Hash> hashes = new ConcurrentHashMap<>();
    AtomicInteger phase = new AtomicInteger();
    List<Runnable> outages =
        List.of(s3::accept, () -> {}, s3::pause, s3::resume, () -> {}, s3::refuse);
    repeat(4000, () -> outages.get(phase.getAndIncrement() % outages.size()).run());
    ChaosConfig config =
        new ChaosConfig(
            Duration.ofDays(1),
            seed,
            3,
            false,
            List.of(FaultKind.KILL, FaultKind.PAUSE, FaultKind.ISOLATE),
            9,
            300,
            ChaosConfig.FULL_LOAD_THINK_TIME,
            /* demonstration= */ false,
            directory.resolve("chaos"));
    Files.createDirectories(config.directory());
    RunRecording recording =
        new ChaosRunner(config, System.out::println)
            .run(member -> {
              MemberClient client =
                  clusters
                      .register(MemberClient.connect(member.clientPort()))
                      .withTimeout(Duration.ofSeconds(1));
              repeat(300, () -> sampleHash(client, hashes));
              return member
                  .withEnvironment(s3.environment())
                  .withFlags(archive.memberFlags())
                  .withFlags("--backup-snapshot-interval=20s");
            });
    background.shutdownNow();
    assertTrue(background.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    s3.resume();
    s3.accept();
    assertEquals(List.of(), RecordingChecker.check(recording));

    List<Range> ranges = archive.ranges();
    System.out.println(ranges);
    List<Hash> samples = new ArrayList<>(hashes.values());

    Collections.shuffle(samples, new Random(seed));
    int compared = 0;
    for (Hash expected : samples) {
      // A leader that lacks the entries after an outage begins another timeline.
      Optional<Range> range =
          ranges.stream()
              .filter(r -> r.from() <= expected.revision() && expected.revision() <= r.to())
              .findFirst();
      if (range.isEmpty()) {
        continue;
      }
      Hash restored =
          archive.restoreAndHash(
              "--timeline=" + range.get().timeline(), "--to-revision=" + expected.revision());
      // A compaction between the sample and the next revision changes what the hash covers.
      if (restored.compactRevision() == expected.compactRevision()) {
        assertEquals(expected, restored);
        if (++compared == RESTORES) {
          break;
        }
      }
    }
    assertEquals(RESTORES, compared);
  }

  private static void sampleHash(MemberClient client, Map<Long, Hash> hashes) {
    client.resetConnectBackoff();
    CallResult<HashKVResponse> response = client.hashKv(0);
    if (response.isSuccess()) {
      hashes.putIfAbsent(response.orThrow().getHashRevision(), Hash.of(response.orThrow()));
    }
  }

  @Test
  void destroyedClusterLosesAtMostFiveSecondsAndLeaderChangesLeaveNoGap() throws Exception {
    Map<String, Long> acknowledgedNanos = new ConcurrentHashMap<>();
    long destroyedNanos;
    try (ProcessCluster cluster = startCluster()) {
      archive.awaitRevision(1);
      AtomicLong next = new AtomicLong();
      for (MemberClient client : cluster.clients()) {
        repeat(
            1,
            () -> {
              String key = "key" + next.incrementAndGet();
              if (client.withTimeout(Duration.ofSeconds(1)).put(key, key).isSuccess()) {
                acknowledgedNanos.put(key, System.nanoTime());
              }
            });
      }
      for (int i = 0; i < 3; i++) {
        int leader = cluster.awaitLeader();
        cluster.kill(leader);
        cluster.awaitLeader(cluster.allBut(leader));
        cluster.restart(leader);
      }
      int before = acknowledgedNanos.size();
      Await.until("further writes", TIMEOUT, () -> acknowledgedNanos.size() > before + 1500);
      ALL.forEach(cluster::kill);
      destroyedNanos = System.nanoTime();
      background.shutdownNow();
    }

    assertSegmentsAreConsecutive();
    Path file = directory.resolve("latest.db");
    Result result = archive.run("restore", "--latest", "--output=" + file);
    assertEquals(0, result.exitCode(), result::describe);
    MemberClient restored = clusters.start(ClusterSpec.of(5).restoredFrom(file)).client(4);
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setRangeEnd(ByteString.copyFromUtf8("kez"))
            .build();
    int written = acknowledgedNanos.size();
    restored
        .range(all)
        .orThrow()
        .getKvsList()
        .forEach(kv -> acknowledgedNanos.remove(kv.getValue().toStringUtf8()));
    Duration lost =
        Duration.ofNanos(
            acknowledgedNanos.values().stream()
                .mapToLong(nanos -> destroyedNanos - nanos)
                .max()
                .orElse(0));
    System.out.println(
        "lost " + acknowledgedNanos.size() + " of " + written + " writes, from the last " + lost);
    assertTrue(lost.compareTo(MAX_LOSS) <= 0, lost::toString);
  }

  private void assertSegmentsAreConsecutive() throws IOException {
    List<ArchiveObject> segments = archive.segments();
    try (Archive opened = Archive.open(archive.url(), null)) {
      assertEquals(1, opened.catalog(null, "--timeline").snapshots().count());
    }
    for (int i = 1; i < segments.size(); i++) {
      assertEquals(segments.get(i - 1).end(), segments.get(i).start());
    }
  }

  @Test
  void rolledBackClusterDoesNotContinueItsTimelineAndANewKeyCausesASnapshot() throws Exception {
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(1)
                .flags(archive.memberFlags())
                .flags("--backup-interval=100ms")
                .start(member -> member.withEnvironment(s3.environment())));
    archive.awaitRevision(cluster.client(0).put("a", "").orThrow().getHeader().getRevision());
    cluster.kill(0);
    String dataDir = cluster.member(0).spec().dataDir().toString();
    assertEquals(
        0, ExternalCommand.of("cp", "-a", dataDir, dataDir + ".old").run(TIMEOUT).exitCode());

    Files.writeString(archive.keyFile(), "a new key, because the old one has been lost");
    cluster.restart(0);
    for (int i = 0; i < 50; i++) {
      cluster.client(0).put("b", "").orThrow();
    }
    Hash hash = Hash.of(cluster.client(0).hashKv(0).orThrow());
    Await.until(
        "the upload",
        TIMEOUT,
        () -> cluster.metrics(0).get("tidemark_backup_restorable_revision") == hash.revision());
    assertEquals(hash, archive.restoreAndHash("--latest"));
    cluster.kill(0);

    Directories.deleteRecursively(Path.of(dataDir));
    Files.move(Path.of(dataDir + ".old"), Path.of(dataDir));
    cluster.restart(0);
    long revision = 0;
    for (int i = 0; i < 100; i++) {
      revision = cluster.client(0).put("c", "").orThrow().getHeader().getRevision();
    }
    archive.awaitRevision(revision);
    assertEquals(1, cluster.metrics(0).get("tidemark_backup_gaps_total"));
    String old = archive.ranges().get(0).timeline();
    assertEquals(hash, archive.restoreAndHash("--latest", "--timeline=" + old));
    assertEquals(
        Hash.of(cluster.client(0).hashKv(0).orThrow()),
        archive.restoreAndHash("--latest", "--timeline=" + old + ".2"));
  }

  @Test
  void longOutageHoldsNoLogAndIsFollowedByASnapshotAndOldObjectsExpire() throws Exception {
    try (ProcessCluster cluster =
        startCluster(
            "--snapshot-count=50",
            "--snapshot-catchup-entries=10",
            "--backup-interval=200ms",
            "--backup-snapshot-interval=3s",
            "--backup-retention=10s")) {
      archive.awaitRevision(1);
      int leader = cluster.awaitLeader();
      s3.refuse();
      long revision = 0;
      for (int i = 0; i < 400; i++) {
        revision =
            cluster
                .client(leader)
                .put("key" + i, "v".repeat(20_000))
                .orThrow()
                .getHeader()
                .getRevision();
      }
      Await.until(
          "the purge of the log",
          TIMEOUT,
          () -> DataDirInspector.of(cluster, leader).firstLogIndex() > 200);
      Await.until(
          "the metrics",
          TIMEOUT,
          () ->
              cluster.metrics(leader).get("tidemark_backup_failures_total") > 0
                  && cluster.metrics(leader).get("tidemark_backup_lag_seconds") >= 2);
      s3.accept();
      archive.awaitRevision(revision);
      assertEquals(1, cluster.metrics(leader).get("tidemark_backup_gaps_total"));
      assertEquals(
          Hash.of(cluster.client(leader).hashKv(0).orThrow()), archive.restoreAndHash("--latest"));

      long afterOutage = revision;
      repeat(100, () -> cluster.client(leader).put("more", ""));
      Await.until(
          "the expiry of the range before the outage",
          TIMEOUT,
          () ->
              archive.ranges().stream().anyMatch(range -> range.from() > afterOutage)
                  && archive.ranges().size() == 1);
      assertEquals(0, cluster.metrics(leader).get("tidemark_backup_lag_seconds"));
    }
  }
}
