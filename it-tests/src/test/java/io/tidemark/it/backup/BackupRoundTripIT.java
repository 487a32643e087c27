package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.EtcdBinaries;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.ExternalCommand.Result;
import io.tidemark.it.process.Product;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A store with history goes over to a real etcd, and from there back again, by the two tools. */
@RequiresEtcd37
class BackupRoundTripIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  @BeforeEach
  void oursOnly() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "compares ours with etcd's");
  }

  @Test
  @Tag("kv")
  void twoThousandKeys() throws Exception {
    thereAndBack(2_000);
  }

  @Test
  @Tag("long")
  void aHundredThousandKeys() throws Exception {
    thereAndBack(100_000);
  }

  private void thereAndBack(int keys) throws Exception {
    StepTimer laps = new StepTimer();
    ProcessCluster ours = clusters.start(ClusterSpec.of(1));
    long compacted = LargeStoreLoader.fill(ours.client(0), keys, 14);
    laps.end("fill");
    VisibleContentsHash contents = VisibleContentsHash.of(ours.client(0), compacted);
    laps.end("digest of ours");

    Path there = directory.resolve("there");
    save(ours, there);
    laps.end("save from ours");
    sameStatus(there);
    laps.end("status");
    ProcessCluster etcd = clusters.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(there));
    laps.end("restore in etcd");
    assertEquals(contents, VisibleContentsHash.of(etcd.client(0), compacted));
    laps.end("digest of etcd's");

    Path back = directory.resolve("back");
    save(etcd, back);
    laps.end("save from etcd");
    sameStatus(back);
    laps.end("status");
    ProcessCluster again = clusters.start(ClusterSpec.of(1).restoredFrom(back));
    laps.end("restore in ours");
    assertEquals(contents, VisibleContentsHash.of(again.client(0), compacted));
    laps.end("digest of ours");
  }

  private static void save(ProcessCluster from, Path file) {
    ends(
        EtcdBinaries.etcdctl(
            "--endpoints=" + from.endpoint(0), "snapshot", "save", file.toString()));
  }

  private static void sameStatus(Path file) {
    String[] status = {"snapshot", "status", file.toString(), "-w", "json"};
    String theirs = ends(EtcdBinaries.etcdutl(status)).out();
    String ours =
        ends(ExternalCommand.of(Product.script("tidemarkctl").toString()).with(status)).out();
    assertEquals(theirs, ours);
    assertTrue(theirs.contains("\"totalKey\""), theirs);
  }

  private static Result ends(ExternalCommand command) {
    Result ended = command.run(LIMIT);
    assertEquals(0, ended.code(), ended::all);
    return ended;
  }

  /** Says how long each step took. */
  private static final class StepTimer {
    private long began = System.nanoTime();

    void end(String step) {
      long now = System.nanoTime();
      System.out.printf("%-18s %6d ms%n", step, (now - began) / 1_000_000);
      began = now;
    }
  }
}
