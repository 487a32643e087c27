package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores a Tidemark snapshot in a real etcd, restores that etcd's snapshot in Tidemark, and
 * checks that keys, history and leases survive both steps.
 */
@RequiresEtcd37
class BackupRoundTripIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @BeforeEach
  void assumeTidemark() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "compares Tidemark with etcd");
  }

  @Test
  @Tag("kv")
  void roundTripsTwoThousandKeys() throws Exception {
    roundTrip(2_000);
  }

  @Test
  @Tag("long")
  void roundTripsHundredThousandKeys() throws Exception {
    roundTrip(100_000);
  }

  private void roundTrip(int keys) throws Exception {
    StepTimer timer = new StepTimer();
    ProcessCluster tidemark = clustersExtension.startEmbedded(ClusterSpec.of(1));
    long compactRevision = LargeStoreLoader.fill(tidemark.client(0), keys, 14);
    timer.finishStep("fill");
    VisibleContentsHash contents = VisibleContentsHash.read(tidemark.client(0), compactRevision);
    timer.finishStep("hash Tidemark");

    Path tidemarkSnapshot = directory.resolve("there");
    save(tidemark, tidemarkSnapshot);
    timer.finishStep("save from Tidemark");
    assertSameStatus(tidemarkSnapshot);
    timer.finishStep("status");
    ProcessCluster etcd =
        clustersExtension.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(tidemarkSnapshot));
    timer.finishStep("restore in etcd");
    assertEquals(contents, VisibleContentsHash.read(etcd.client(0), compactRevision));
    timer.finishStep("hash etcd");

    Path etcdSnapshot = directory.resolve("back");
    save(etcd, etcdSnapshot);
    timer.finishStep("save from etcd");
    assertSameStatus(etcdSnapshot);
    timer.finishStep("status");
    ProcessCluster restored =
        clustersExtension.startEmbedded(ClusterSpec.of(1).restoredFrom(etcdSnapshot));
    timer.finishStep("restore in Tidemark");
    assertEquals(contents, VisibleContentsHash.read(restored.client(0), compactRevision));
    timer.finishStep("hash Tidemark");

    long revision = writeAndCompact(etcd.client(0));
    assertEquals(revision, writeAndCompact(restored.client(0)));
    assertEquals(
        VisibleContentsHash.read(restored.client(0), revision - 1),
        VisibleContentsHash.read(etcd.client(0), revision - 1));
    // etcdutl checks the structure of the tree, whose large leaves etcd has now split.
    Path compacted = directory.resolve("compacted");
    save(etcd, compacted);
    assertSameStatus(compacted);
    timer.finishStep("write and compact");
  }

  /** Compacts all history but the last two revisions, and returns the last one. */
  private static long writeAndCompact(MemberClient client) {
    for (int i = 0; i < 20; i++) {
      client.put("later" + i % 7, "v".repeat(500 * i)).orThrow();
    }
    long revision = VisibleContents.revision(client);
    var unused =
        KVGrpc.newBlockingStub(client.channel())
            .compact(
                CompactionRequest.newBuilder().setRevision(revision - 1).setPhysical(true).build());
    return revision;
  }

  private static void save(ProcessCluster from, Path file) {
    assertSucceeds(
        EtcdBinaries.etcdctl(
            "--endpoints=" + from.endpoint(0), "snapshot", "save", file.toString()));
  }

  private static void assertSameStatus(Path file) {
    String[] status = {"snapshot", "status", file.toString(), "-w", "json"};
    String etcd = assertSucceeds(EtcdBinaries.etcdutl(status)).out();
    String tidemark =
        assertSucceeds(
                ExternalCommand.of(Product.script("tidemarkctl").toString()).withArgs(status))
            .out();
    assertEquals(etcd, tidemark);
    assertTrue(etcd.contains("\"totalKey\""), etcd);
  }

  private static Result assertSucceeds(ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result;
  }

  /** Prints the duration of each step. */
  private static final class StepTimer {
    private long startNanos = System.nanoTime();

    void finishStep(String step) {
      long now = System.nanoTime();
      System.out.printf("%-19s %6d ms%n", step, (now - startNanos) / 1_000_000);
      startNanos = now;
    }
  }
}
