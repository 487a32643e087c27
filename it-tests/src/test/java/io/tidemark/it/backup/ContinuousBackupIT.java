package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.it.backup.ArchiveFixture.Hash;
import io.tidemark.it.backup.ArchiveFixture.Range;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests restores from an archive in a directory, which one member writes once for all tests. */
@Tag("operations")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
final class ContinuousBackupIT {
  private static final long LEASE = 7;

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private Path directory;
  private ArchiveFixture archive;
  private final List<Hash> hashes = new ArrayList<>();
  private Instant beforeDeletion;
  private Hash hashBeforeDeletion;
  private Hash latest;

  @BeforeAll
  void writeArchive(@TempDir Path temporary) throws Exception {
    directory = temporary;
    archive = ArchiveFixture.create(directory.resolve("archive").toString(), directory);
    ProcessCluster cluster =
        CLUSTERS.startEmbedded(
            ClusterSpec.of(1).flags(archive.memberFlags()).flags("--backup-interval=50ms"));
    MemberClient client = cluster.client(0);
    archive.awaitRevision(1);
    var granted =
        client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
    client
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("leased"))
                .setLease(LEASE)
                .build())
        .orThrow();
    var added =
        client
            .auth()
            .userAdd(
                AuthUserAddRequest.newBuilder().setName("alice").setPassword("secret").build());
    for (int round = 0; round < 3; round++) {
      // Concurrent puts share log entries, so most revisions lie inside an entry.
      List<Future<PutResponse>> puts = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        puts.add(
            KVGrpc.newFutureStub(client.channel())
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + i % 20))
                        .setValue(ByteString.copyFromUtf8("value".repeat(i * 20)))
                        .build()));
      }
      for (Future<PutResponse> put : puts) {
        put.get();
      }
      hashBeforeDeletion = Hash.of(client.hashKv(0).orThrow());
      hashes.add(Hash.of(client.hashKv(hashBeforeDeletion.revision() - 17).orThrow()));
      archive.awaitRevision(hashBeforeDeletion.revision());
      if (round == 0) {
        client.compact(30).orThrow();
      }
    }
    beforeDeletion = Instant.now();
    Await.until(
        "the clock to advance",
        Duration.ofSeconds(1),
        () -> System.currentTimeMillis() > beforeDeletion.toEpochMilli());
    client
        .delete(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .build())
        .orThrow();
    latest = Hash.of(client.hashKv(0).orThrow());
    Await.until(
        "the metric",
        Duration.ofSeconds(10),
        () -> cluster.metrics(0).get("tidemark_backup_restorable_revision") == latest.revision());
    // The last change creates no revision.
    assertEquals(0, ctl(cluster, "user", "add", "bob", "--no-password").exitCode());
    long index = client.status().orThrow().getRaftAppliedIndex();
    Await.until(
        "the last segment",
        Duration.ofSeconds(10),
        () -> archive.segments().stream().anyMatch(segment -> segment.lastIndex() >= index));
    cluster.kill(0);
  }

  private static Result ctl(ProcessCluster cluster, String... arguments) {
    return TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0)).with(arguments).run();
  }

  @Test
  void restoresTheHashOfARevisionOfATimeAndOfTheEnd() {
    for (Hash expected : hashes) {
      assertEquals(expected, archive.restoreAndHash("--to-revision=" + expected.revision()));
    }
    assertEquals(hashBeforeDeletion, archive.restoreAndHash("--to-time=" + beforeDeletion));
    assertEquals(latest, archive.restoreAndHash("--latest"));
    Result verify = archive.run("verify");
    assertEquals(0, verify.exitCode(), verify::describe);
  }

  /** The archive has a cluster that was restored just now, and learns nothing of the later ones. */
  @Test
  void eachRestoreOfOneArchiveStartsAboveTheEarlierOnes() throws IOException {
    ArchiveFixture copy = copyArchive("repeated");
    String timeline = "--timeline=" + copy.ranges().get(0).timeline();
    ProcessCluster archived =
        CLUSTERS.startEmbedded(
            ClusterSpec.of(1)
                .flags(copy.memberFlags())
                .flags("--restore-url=" + copy.url(), "--restore-key-file=" + copy.keyFile()));
    long seen = archived.client(0).get("k").orThrow().getHeader().getRevision();
    copy.awaitRevision(seen);
    archived.kill(0);

    ProcessCluster cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
    for (int round = 0; round < 2; round++) {
      cluster.all().forEach(cluster::kill);
      for (int member : cluster.all()) {
        Directories.deleteRecursively(cluster.member(member).spec().dataDir());
        List<String> flags = new ArrayList<>(cluster.member(member).spec().initialClusterFlags());
        flags.addAll(List.of(timeline, "--to-revision=2"));
        Result restored = copy.run("restore", flags.toArray(String[]::new));
        assertTrue(restored.out().contains("revision 2 (bumped when"), restored::describe);
      }
      cluster.restartAll(cluster.all());
      long start = cluster.client(0).get("leased").orThrow().getHeader().getRevision();
      for (MemberClient client : cluster.clients()) {
        try (WatchProbe resumed = client.watch()) {
          resumed.create("k", "", seen + 1);
          assertEquals(
              start, resumed.await("the end", WatchResponse::getCanceled).getCompactRevision());
        }
      }
      try (WatchProbe watch = cluster.client(1).watch()) {
        watch.create("k", "", 0).awaitCreated(0);
        seen = cluster.client(2).put("k", "new").orThrow().getHeader().getRevision();
        assertEquals(start + 1, seen);
        assertEquals(seen, watch.awaitEvents(0, 1).getFirst().getKv().getModRevision());
      }
    }
    cluster.all().forEach(cluster::kill);
  }

  @Test
  void outputIsOverwrittenOnlyOnRequestAndNeverIgnoresABump() throws IOException {
    Path file = Files.writeString(directory.resolve("precious.db"), "precious");
    Result refused = archive.run("restore", "--latest", "--output=" + file);
    assertTrue(refused.exitCode() == 1 && refused.err().contains("--force"), refused::describe);
    Result bumped =
        archive.run("restore", "--latest", "--output=" + file, "--force", "--bump-revision=9");
    assertTrue(bumped.err().contains("`snapshot restore` instead"), bumped::describe);
    assertEquals("precious", Files.readString(file));

    Result forced = archive.run("restore", "--latest", "--output=" + file, "--force");
    assertEquals(0, forced.exitCode(), forced::describe);
    assertTrue(forced.err().contains("with --bump-revision auto "), forced::describe);
    assertEquals(latest.revision(), SnapshotRestore.status(file).revision());
  }

  @Test
  void newClusterStartsFromTheArchiveAndBeginsItsOwnTimeline() throws IOException {
    ArchiveFixture copy = copyArchive("continued");
    Range old = copy.ranges().get(0);
    ProcessCluster cluster =
        CLUSTERS.startEmbedded(
            ClusterSpec.of(1)
                .flags(copy.memberFlags())
                .flags(
                    "--restore-url=" + copy.url(),
                    "--restore-key-file=" + copy.keyFile(),
                    "--restore-timeline=" + old.timeline(),
                    "--restore-bump-revision=0",
                    "--restore-to-revision=" + hashBeforeDeletion.revision()));
    assertEquals(hashBeforeDeletion, Hash.of(cluster.client(0).hashKv(0).orThrow()));
    assertEquals("alice\n", ctl(cluster, "user", "list").out());
    assertEquals(
        List.of(ByteString.copyFromUtf8("leased")),
        cluster
            .client(0)
            .lease()
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build())
            .getKeysList());

    Await.until("a second timeline", Duration.ofSeconds(30), () -> copy.ranges().size() == 2);
    assertEquals(old, copy.ranges().get(0));
    assertEquals(hashBeforeDeletion.revision(), copy.ranges().get(1).from());
    assertFailure(
        copy,
        "the archive has several timelines; give --timeline with one of " + old.timeline(),
        "--latest");
    cluster.kill(0);
  }

  @Test
  void newClusterStartsFromTheLatestStateAboveAllEarlierRevisions() throws IOException {
    ArchiveFixture copy = copyArchive("latest");
    ClusterSpec spec =
        ClusterSpec.of(1)
            .flags(copy.memberFlags())
            .flags("--restore-url=" + copy.url(), "--restore-key-file=" + copy.keyFile());
    String timeline = copy.ranges().get(0).timeline();
    // The second restore must also exceed the revisions of the first.
    long seen = latest.revision();
    for (int round = 0; round < 2; round++) {
      ProcessCluster cluster = CLUSTERS.startEmbedded(spec);
      assertEquals("alice\nbob\n", ctl(cluster, "user", "list").out());
      Hash hash = Hash.of(cluster.client(0).hashKv(0).orThrow());
      assertTrue(hash.revision() > seen, hash::toString);
      assertEquals(hash.revision(), hash.compactRevision());
      seen = cluster.client(0).put("k", "new").orThrow().getHeader().getRevision();
      Hash written = Hash.of(cluster.client(0).hashKv(0).orThrow());
      copy.awaitRevision(seen);
      cluster.kill(0);
      String own = "--timeline=" + copy.ranges().getLast().timeline();
      assertEquals(written, copy.restoreAndHash(own, "--latest"));
      spec =
          spec.flags(
              "--restore-timeline=" + timeline, "--restore-to-revision=" + latest.revision());
    }
  }

  /** Ways to damage an object. */
  enum Damage {
    DELETED,
    TRUNCATED,
    EMPTIED,
    ALTERED,
    REPLACED
  }

  @ParameterizedTest
  @EnumSource
  void damagedSegmentIsNamedWithTheLastRestorablePoint(Damage damage) throws IOException {
    ArchiveFixture copy = copyArchive(damage.name());
    List<Path> segments = files(Path.of(copy.url(), "log"));
    // This one has the last revision. Segments without a revision may follow.
    Path damaged =
        segments.stream()
            .filter(file -> file.getFileName().toString().contains("-r" + latest.revision() + "-"))
            .findFirst()
            .orElseThrow();
    Path previous = segments.get(segments.indexOf(damaged) - 1);
    apply(damage, damaged, previous);

    String named = (damage == Damage.DELETED ? previous : damaged).getFileName().toString();
    String lastRevision = previous.getFileName().toString().replaceAll(".*-r(\\d+)-.*", "$1");
    assertFailure(
        copy, "the last restorable point is revision " + lastRevision + " at ", "--latest");
    assertFailure(copy, named, "--to-revision=" + latest.revision());
    assertEquals(
        Long.parseLong(lastRevision),
        copy.restoreAndHash("--to-revision=" + lastRevision).revision());
    Result verify = copy.run("verify", "-w", "json");
    assertEquals(1, verify.exitCode());
    assertTrue(
        verify.err().contains(named)
            && verify.out().contains("\"to_revision\":" + lastRevision + ","),
        verify::describe);
    assertEquals(verify.out(), copy.run("list", "-w", "json").out());
    String lastTime = verify.out().replaceAll("(?s).*\"to_time\":\"([^\"]+)\".*", "$1");
    assertEquals(
        Long.parseLong(lastRevision), copy.restoreAndHash("--to-time=" + lastTime).revision());
  }

  private static void apply(Damage damage, Path file, Path other) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    switch (damage) {
      case DELETED -> Files.delete(file);
      case TRUNCATED -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));
      case EMPTIED -> Files.write(file, new byte[0]);
      case REPLACED -> Files.copy(other, file, StandardCopyOption.REPLACE_EXISTING);
      case ALTERED -> {
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
      }
    }
  }

  @Test
  void wrongKeyTimelineOrPointIsReported() throws IOException {
    Path otherKey =
        Files.writeString(
            directory.resolve("other-key"), "another key that is long enough to be used");
    // A restore begins with the newest snapshot.
    List<Path> snapshots = files(Path.of(archive.url(), "snapshots"));
    String snapshot = snapshots.get(snapshots.size() - 1).getFileName().toString();
    assertFailure(
        new ArchiveFixture(archive.url(), otherKey, directory),
        snapshot + " is encrypted with key ",
        "--latest");
    assertFailure(
        archive,
        "may be another cluster's; it has " + archive.ranges().get(0).timeline(),
        "--latest",
        "--timeline=20260101T000000.000Z-1");
    assertFailure(
        archive,
        "has been idle since); the last restorable point is revision " + latest.revision(),
        "--to-revision=" + (latest.revision() + 1));
    assertFailure(
        archive,
        "--to-revision " + latest.revision() + ", or backup restore --latest",
        "--to-time=0s");
    assertFailure(archive, "the oldest restorable point is revision 1 at ", "--to-time=24h");

    Files.writeString(
        otherKey, "\n" + Files.readString(archive.keyFile()), StandardOpenOption.APPEND);
    assertEquals(
        latest, new ArchiveFixture(archive.url(), otherKey, directory).restoreAndHash("--latest"));
  }

  /** Asserts that a restore fails with a message, and leaves no files. */
  private void assertFailure(ArchiveFixture from, String message, String... arguments)
      throws IOException {
    Path dataDir = Files.createDirectories(directory.resolve("failed"));
    Result result =
        from.run(
            "restore",
            Stream.concat(Stream.of("--data-dir=" + dataDir), Stream.of(arguments))
                .toArray(String[]::new));
    assertTrue(result.exitCode() == 1 && result.err().contains(message), result::describe);
    Files.delete(dataDir);
  }

  private ArchiveFixture copyArchive(String name) throws IOException {
    Path from = Path.of(archive.url());
    for (Path file : files(from)) {
      Path target = directory.resolve(name).resolve(from.relativize(file));
      Files.createDirectories(target.getParent());
      Files.copy(file, target);
    }
    return new ArchiveFixture(directory.resolve(name).toString(), archive.keyFile(), directory);
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> tree = Files.walk(root)) {
      return tree.filter(Files::isRegularFile).sorted().toList();
    }
  }
}
