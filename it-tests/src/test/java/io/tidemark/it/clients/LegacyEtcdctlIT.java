package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks compatibility with old clients and gRPC libraries by calling every service with etcdctl
 * 3.4.
 */
@Tag("clients")
class LegacyEtcdctlIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void usesEveryService() {
    ProcessCluster cluster =
        clustersExtension.startEmbedded(ClusterSpec.of(1).flags("--bcrypt-cost=4"));
    ExternalCommand etcdctl = EtcdBinaries.legacyEtcdctl("--endpoints=" + cluster.endpoint(0));
    assertTrue(runForStdout(etcdctl.withArgs("version")).startsWith("etcdctl version: 3.4."));

    assertEquals("OK\n", runForStdout(etcdctl.withArgs("put", "k", "1")));
    String txn = "value(\"k\") = \"1\"\n\nput k 2\n\n\n";
    assertEquals("SUCCESS\n\nOK\n", runForStdout(etcdctl.withArgs("txn").withInput(txn)));
    assertEquals("k\n1\n", runForStdout(etcdctl.withArgs("get", "--rev=2", "k")));
    try (Running watch =
        etcdctl.withArgs("watch", "--rev=2", "k").start(cluster.directory().resolve("watch.log"))) {
      watch.output().awaitLine("the second value", "2"::equals, TIMEOUT);
      assertEquals(List.of("PUT", "k", "1", "PUT", "k", "2"), watch.output().lines());
    }
    assertEquals(
        "locked\n", runForStdout(etcdctl.withArgs("lock", "--ttl=60", "l", "echo", "locked")));
    assertTrue(runForStdout(etcdctl.withArgs("member", "list")).contains(", started, "));
    assertTrue(runForStdout(etcdctl.withArgs("endpoint", "status")).contains(", true, false, "));

    String snapshot = cluster.directory().resolve("snapshot.db").toString();
    runForStdout(etcdctl.withArgs("snapshot", "save", snapshot));
    String restored = "--data-dir=" + cluster.directory().resolve("restored");
    runForStdout(EtcdBinaries.legacyEtcdctl("snapshot", "restore", snapshot, restored));

    runForStdout(etcdctl.withArgs("user", "add", "root:secret"));
    assertEquals("Authentication Enabled\n", runForStdout(etcdctl.withArgs("auth", "enable")));
    assertEquals("k\n2\n", runForStdout(etcdctl.withArgs("--user=root:secret", "get", "k")));
    Result anonymous = etcdctl.withArgs("get", "k").run(TIMEOUT);
    assertTrue(anonymous.err().contains("etcdserver: user name is empty"), anonymous::describe);
  }

  private static String runForStdout(ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }
}
