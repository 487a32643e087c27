package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.EtcdBinaries;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.ExternalCommand.Result;
import io.tidemark.it.process.ExternalCommand.Running;
import io.tidemark.it.support.ClustersExtension;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** etcdctl 3.4 as an old client: it uses every service once, with its old gRPC library. */
@Tag("clients")
class LegacyEtcdctlIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void usesEveryService() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1).flags("--bcrypt-cost=4"));
    ExternalCommand etcdctl = EtcdBinaries.legacyEtcdctl("--endpoints=" + cluster.endpoint(0));
    assertTrue(out(etcdctl.with("version")).startsWith("etcdctl version: 3.4."));

    assertEquals("OK\n", out(etcdctl.with("put", "k", "1")));
    String txn = "value(\"k\") = \"1\"\n\nput k 2\n\n\n";
    assertEquals("SUCCESS\n\nOK\n", out(etcdctl.with("txn").reading(txn)));
    assertEquals("k\n1\n", out(etcdctl.with("get", "--rev=2", "k")));
    try (Running watch =
        etcdctl.with("watch", "--rev=2", "k").start(cluster.directory().resolve("watch.log"))) {
      watch.output().awaitLine("the second value", "2"::equals, LIMIT);
      assertEquals(List.of("PUT", "k", "1", "PUT", "k", "2"), watch.output().lines());
    }
    assertEquals("locked\n", out(etcdctl.with("lock", "--ttl=60", "l", "echo", "locked")));
    assertTrue(out(etcdctl.with("member", "list")).contains(", started, "));
    assertTrue(out(etcdctl.with("endpoint", "status")).contains(", true, false, "));

    String snapshot = cluster.directory().resolve("snapshot.db").toString();
    out(etcdctl.with("snapshot", "save", snapshot));
    String restored = "--data-dir=" + cluster.directory().resolve("restored");
    out(EtcdBinaries.legacyEtcdctl("snapshot", "restore", snapshot, restored));

    out(etcdctl.with("user", "add", "root:secret"));
    assertEquals("Authentication Enabled\n", out(etcdctl.with("auth", "enable")));
    assertEquals("k\n2\n", out(etcdctl.with("--user=root:secret", "get", "k")));
    Result anonymous = etcdctl.with("get", "k").run(LIMIT);
    assertTrue(anonymous.err().contains("etcdserver: user name is empty"), anonymous::all);
  }

  private static String out(ExternalCommand command) {
    Result ended = command.run(LIMIT);
    assertEquals(0, ended.code(), ended::all);
    return ended.out();
  }
}
