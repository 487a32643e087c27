package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.it.backup.ArchiveFixture.Hash;
import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.TmpfsDisk;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a continuous backup that has stopped is reported, and can resume. */
@Tag("long")
final class BackupHealthIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void memberWithoutABackupIsReportedAndItsWritesAreArchivedLater(@TempDir Path directory)
      throws IOException {
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    ArchiveFixture archive =
        ArchiveFixture.create(directory.resolve("archive").toString(), directory);
    try (ProcessCluster cluster = startWithBackupOnFirstMember(archive.memberFlags());
        Browser browser = Browser.start(directory);
        BrowserPage page = browser.openPage(1360, 860)) {
      moveLeader(cluster, 0);
      archive.awaitRevision(1);
      moveLeader(cluster, 1);
      cluster.client(1).put("key", "value").orThrow();
      assertEquals(1, cluster.metrics(0).get("tidemark_backup_enabled"));
      assertEquals(0, cluster.metrics(1).get("tidemark_backup_enabled"));
      page.navigate(cluster.member(1).spec().clientUrl() + "/console/#/members");
      page.awaitTexts(
          "[data-backup]", "Backup: off while this member is the leader; it has no --backup-url");

      moveLeader(cluster, 0);
      page.awaitText("[data-member=m0] [data-backup]", "Newest restorable point: revision 2, ");
      page.awaitText("[data-member=m1] [data-backup]", "it has no --backup-url");
      assertEquals(
          Hash.of(cluster.client(0).hashKv(0).orThrow()), archive.restoreAndHash("--latest"));
    }
  }

  @Test
  void lagGrowsWhileARequestOfAnEarlierTermHangs() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        ProcessCluster cluster =
            startWithBackupOnFirstMember(
                "--backup-url=s3://bucket/prefix?endpoint=http://127.0.0.1:"
                    + silent.getLocalPort())) {
      moveLeader(cluster, 0);
      silent.setSoTimeout((int) TIMEOUT.toMillis());
      clusters.register(silent.accept());
      moveLeader(cluster, 1);
      moveLeader(cluster, 0);

      Await.until(
          "the lag", TIMEOUT, () -> cluster.metrics(0).get("tidemark_backup_lag_seconds") >= 1);
      assertEquals(0, cluster.metrics(0).get("tidemark_backup_failures_total"));
    }
  }

  @Test
  @SuppressWarnings("try") // the disk is used only through its path
  void shorterRetentionFreesAFullArchive(@TempDir Path directory) throws IOException {
    assumeTrue(TmpfsDisk.isAvailable(), "needs permission to mount a tmpfs");
    Path root = directory.resolve("archive");
    ArchiveFixture archive = ArchiveFixture.create(root.toString(), directory);
    try (TmpfsDisk disk = TmpfsDisk.mount(root);
        ProcessCluster cluster =
            ClusterSpec.of(1)
                .flags(archive.memberFlags())
                .flags("--backup-interval=50ms", "--backup-snapshot-interval=1ms")
                .start()) {
      for (int i = 0; i < 10; i++) {
        archive.awaitRevision(cluster.client(0).put("a", "").orThrow().getHeader().getRevision());
      }
      cluster.kill(0);
      try (OutputStream filler = Files.newOutputStream(root.resolve("filler"))) {
        byte[] block = new byte[1 << 20];
        assertThrows(
            IOException.class,
            () -> {
              while (true) {
                filler.write(block);
              }
            });
      }

      cluster.member(0).setSpec(cluster.member(0).spec().withFlags("--backup-retention=1ms"));
      cluster.restart(0);
      archive.awaitRevision(cluster.client(0).put("b", "").orThrow().getHeader().getRevision());
    }
  }

  private static ProcessCluster startWithBackupOnFirstMember(String... flags) {
    AtomicInteger index = new AtomicInteger();
    Map<String, String> credentials =
        Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret");
    return ClusterSpec.of(2)
        .start(member ->
            index.getAndIncrement() == 0
                ? member.withFlags(flags).withEnvironment(credentials)
                : member);
  }

  private static void moveLeader(ProcessCluster cluster, int target) {
    long id = cluster.client(target).status().orThrow().getHeader().getMemberId();
    var unused =
        MaintenanceGrpc.newBlockingStub(cluster.client(cluster.awaitLeader()).channel())
            .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
    assertEquals(target, cluster.awaitLeader());
  }
}
