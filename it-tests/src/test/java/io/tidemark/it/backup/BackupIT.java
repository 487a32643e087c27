package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that snapshots, data directory imports and {@code make-mirror} carry the client-visible
 * state between Tidemark and a real etcd.
 */
@Tag("kv")
class BackupIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @BeforeEach
  void assumeTidemark() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "compares Tidemark with etcd");
  }

  @Test
  @RequiresEtcd37
  void etcdRestoresTidemarkSnapshot() throws IOException {
    ProcessCluster tidemark = clustersExtension.startEmbedded(ClusterSpec.of(1));
    VisibleContents visibleContents = VisibleContents.populate(tidemark.client(0), 150, 1);
    Path file = directory.resolve("tidemark.db");
    assertExitCode(0, etcdctl(tidemark, "snapshot", "save", file.toString()));

    String status =
        assertExitCode(0, EtcdBinaries.etcdutl("snapshot", "status", file.toString())).out();
    assertEquals(status, assertExitCode(0, ctl("snapshot", "status", file.toString())).out());
    assertTrue(status.contains(", " + visibleContents.revision() + ", "), status);

    // tidemarkctl saves an equivalent snapshot; only the applied index, and so the hash, may
    // differ.
    Path again = directory.resolve("again");
    Result saved =
        assertExitCode(
            0, ctl("--endpoints=" + tidemark.endpoint(0), "snapshot", "save", again.toString()));
    assertEquals("Snapshot saved at " + again + "\n", saved.out());
    assertEquals(Files.size(file), Files.size(again));
    assertEquals(statusWithoutHash(file), statusWithoutHash(again));

    ProcessCluster etcd =
        clustersExtension.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(file));
    visibleContents.assertSameAs(
        VisibleContents.read(etcd.client(0), visibleContents.compactRevision()));
    assertRejectsCorruptSnapshot(file);
  }

  private static String statusWithoutHash(Path file) {
    return assertExitCode(
            0, EtcdBinaries.etcdutl("snapshot", "status", file.toString(), "-w", "json"))
        .out()
        .replaceFirst("\"hash\":\\d+,", "");
  }

  private void assertRejectsCorruptSnapshot(Path file) throws IOException {
    byte[] good = Files.readAllBytes(file);
    byte[] altered = good.clone();
    altered[good.length / 2] ^= 1;
    Path bad = Files.write(directory.resolve("altered"), altered);
    assertTrue(restoreExpectingFailure(bad).contains("expected sha256 "));
    Files.write(bad, Arrays.copyOf(good, good.length - 4096));
    assertTrue(restoreExpectingFailure(bad).contains("expected sha256 "));
    Files.write(bad, Arrays.copyOf(good, good.length - 32));
    assertTrue(
        restoreExpectingFailure(bad).contains("snapshot missing hash but --skip-hash-check=false"));
    assertTrue(Files.notExists(directory.resolve("rejected")));
  }

  private String restoreExpectingFailure(Path file) {
    return assertExitCode(
            1,
            ctl("snapshot", "restore", file.toString())
                .withArgs("--data-dir=" + directory.resolve("rejected")))
        .err();
  }

  @Test
  @RequiresEtcd37
  void tidemarkRestoresEtcdSnapshot() {
    ProcessCluster etcd = clustersExtension.start(ClusterSpec.of(1, Product.ETCD));
    VisibleContents visibleContents = VisibleContents.populate(etcd.client(0), 150, 2);
    Path file = directory.resolve("etcd.db");
    assertExitCode(0, etcdctl(etcd, "snapshot", "save", file.toString()));

    ProcessCluster tidemark = clustersExtension.startEmbedded(ClusterSpec.of(3).restoredFrom(file));
    for (MemberClient client : tidemark.clients()) {
      visibleContents.assertSameAs(VisibleContents.read(client, visibleContents.compactRevision()));
    }
    assertEquals(
        visibleContents.revision() + 1,
        tidemark.client(1).put("after", "restoring").orThrow().getHeader().getRevision());

    // The data directory of a stopped etcd member can be imported too.
    etcd.member(0).terminate();
    etcd.member(0).awaitExit(TIMEOUT);
    Result imported =
        assertExitCode(
            0,
            ctl("import", etcd.member(0).spec().dataDir().toString())
                .withArgs("--data-dir=" + directory.resolve("imported")));
    assertTrue(
        imported
            .out()
            .contains(
                ": revision %d (compacted up to %d), member "
                    .formatted(visibleContents.revision(), visibleContents.compactRevision())),
        imported::describe);
  }

  @Test
  @RequiresEtcd37
  void makeMirrorWorksInBothDirections() {
    ProcessCluster etcd = clustersExtension.start(ClusterSpec.of(1, Product.ETCD));
    ProcessCluster tidemark = clustersExtension.startEmbedded(ClusterSpec.of(1));
    assertMirrors(etcd, tidemark, "there/");
    assertMirrors(tidemark, etcd, "back/");
  }

  private void assertMirrors(ProcessCluster from, ProcessCluster to, String prefix) {
    from.client(0).put(prefix + "before", "1").orThrow();
    ExternalCommand mirror =
        etcdctl(from, "make-mirror", "--prefix=" + prefix).withArgs(to.endpoint(0));
    try (ExternalCommand.Running running =
        mirror.start(directory.resolve(prefix.replace('/', '.') + "log"))) {
      awaitValue(to, prefix + "before", "1");
      from.client(0).put(prefix + "live", "2").orThrow();
      awaitValue(to, prefix + "live", "2");
      from.client(0).delete(prefix + "before").orThrow();
      awaitValue(to, prefix + "before", null);
      assertTrue(running.process().isAlive(), () -> running.output().tail());
    }
  }

  private static void awaitValue(ProcessCluster cluster, String key, @Nullable String value) {
    Await.until(
        key + " = " + value,
        TIMEOUT,
        () -> {
          var found = cluster.client(0).get(key).orThrow().getKvsList();
          return value == null
              ? found.isEmpty()
              : found.size() == 1 && found.get(0).getValue().toStringUtf8().equals(value);
        });
  }

  private static ExternalCommand etcdctl(ProcessCluster cluster, String... args) {
    return EtcdBinaries.etcdctl("--endpoints=" + cluster.endpoint(0)).withArgs(args);
  }

  private static ExternalCommand ctl(String... args) {
    return ExternalCommand.of(Product.script("tidemarkctl").toString()).withArgs(args);
  }

  private static Result assertExitCode(int code, ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(code, result.exitCode(), result::describe);
    return result;
  }
}
