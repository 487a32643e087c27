package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that no leader takes a share that is not mounted for a new archive. */
@Tag("operations")
final class VanishedArchiveIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void memberThatNeverLedFailsUntilTheShareReturnsOrANewArchiveIsWanted(@TempDir Path directory)
      throws IOException {
    Path share = directory.resolve("share");
    ArchiveFixture archive = ArchiveFixture.create(share.toString(), directory);
    ProcessCluster cluster =
        clusters.start(
            ClusterSpec.of(3).flags(archive.memberFlags()).flags("--backup-interval=50ms"));
    archive.awaitRevision(1);
    Await.until(
        "all members to know the archive",
        TIMEOUT,
        () -> cluster.all().stream().allMatch(member -> knowsArchive(cluster, member)));
    Set<Integer> followers = new HashSet<>(cluster.all());
    followers.remove(cluster.awaitLeader(cluster.all()));
    cluster.all().forEach(cluster::kill);

    Path unmounted = Files.move(share, directory.resolve("unmounted"));
    cluster.restartAll(followers);
    int leader = cluster.awaitLeader(followers);
    cluster.client(leader).put("key", "value").orThrow();
    awaitFailures(cluster, leader);
    assertFalse(Files.exists(share));

    Files.move(unmounted, share);
    archive.awaitRevision(2);
    assertEquals(0, cluster.metrics(leader).get("tidemark_backup_gaps_total"));

    Files.move(share, unmounted);
    Files.createDirectory(share);
    awaitFailures(cluster, leader);
    assertEquals(List.of(), List.of(share.toFile().list()));

    followers.forEach(cluster::kill);
    Files.createDirectory(share.resolve("snapshots"));
    cluster.restartAll(followers);
    archive.awaitRevision(2);
    assertEquals(
        1,
        followers.stream()
            .mapToDouble(member -> cluster.metrics(member).get("tidemark_backup_gaps_total"))
            .max()
            .orElseThrow());
  }

  @Test
  void restoredMemberKnowsItsArchiveUnderAnotherSpelling(@TempDir Path directory)
      throws IOException {
    Path share = directory.resolve("share");
    ArchiveFixture archive = ArchiveFixture.create(share.toString(), directory);
    ProcessCluster cluster = clusters.startEmbedded(ClusterSpec.of(1).flags(archive.memberFlags()));
    archive.awaitRevision(1);
    cluster.kill(0);
    cluster.eraseData(0);
    MemberSpec spec = cluster.member(0).spec();
    assertEquals(0, archive.run("restore", "--latest", "--data-dir=" + spec.dataDir()).exitCode());

    Files.move(share, directory.resolve("unmounted"));
    cluster
        .member(0)
        .setSpec(spec.withFlags("--backup-url=file://" + share + "/", "--backup-interval=50ms"));
    cluster.restart(0);
    awaitFailures(cluster, 0);
    assertFalse(Files.exists(share));
  }

  private static void awaitFailures(ProcessCluster cluster, int leader) {
    String name = "tidemark_backup_failures_total";
    double before = cluster.metrics(leader).get(name);
    Await.until("failures", TIMEOUT, () -> cluster.metrics(leader).get(name) >= before + 3);
  }

  private static boolean knowsArchive(ProcessCluster cluster, int member) {
    try {
      Path directory = cluster.member(member).spec().dataDir().resolve("member");
      return MetadataFile.read(directory).orElseThrow().fields().hasArchive();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
