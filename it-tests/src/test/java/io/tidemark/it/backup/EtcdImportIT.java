package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code import} has every write that a real etcd has acknowledged, or refuses. */
@RequiresEtcd37
final class EtcdImportIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  @Test
  void refusesUnlessTheDatabaseHasEveryWrite() throws IOException {
    ProcessCluster etcd =
        clusters.start(ClusterSpec.of(1, Product.ETCD).flags("--backend-batch-interval=1h"));
    Path data = etcd.member(0).spec().dataDir();
    Path db = data.resolve("member/snap/db");
    assertRefused("etcd is running", data.toString());

    List<Consumer<MemberClient>> writes =
        List.of(
            client -> client.put("key", "value").orThrow(),
            client ->
                client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()));
    for (Consumer<MemberClient> write : writes) {
      write.accept(etcd.client(0));
      etcd.kill(0);
      assertRefused("only in etcd's WAL", db.toString());
      etcd.restart(0);
    }
    etcd.member(0).terminate();
    etcd.member(0).awaitExit(TIMEOUT);

    Path wal = Files.move(data.resolve("member/wal"), directory.resolve("log"));
    assertRefused("--etcd-wal-dir", data.toString());
    ProcessCluster other = clusters.start(ClusterSpec.of(1, Product.ETCD));
    other.kill(0);
    Path foreign = other.member(0).spec().dataDir().resolve("member/wal");
    Result mixed = run(data.toString(), "--etcd-wal-dir=" + foreign);
    assertTrue(mixed.err().contains("the WAL is not that of"), mixed::describe);
    Result imported = run(data.toString(), "--etcd-wal-dir=" + wal);
    assertEquals(0, imported.exitCode(), imported::describe);
    assertTrue(imported.out().contains(": revision 2, "), imported::describe);
  }

  private void assertRefused(String cause, String path) {
    Result result = run(path);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(
        result.err().contains(cause) && result.err().contains("snapshot save"), result::describe);
    assertFalse(Files.exists(directory.resolve("imported")));
  }

  private Result run(String... arguments) {
    return ExternalCommand.of(Product.script("tidemarkctl").toString())
        .withArgs("import", "--data-dir=" + directory.resolve("imported"))
        .withArgs(arguments)
        .run(TIMEOUT);
  }
}
