package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tidemarkctl policy}, and the durability of policies. */
@Tag("clients")
final class PolicyIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String POLICIES =
      """
      KIND         SUBJECT      PRIORITY
      user         "apiserver"  high
      certificate  "mirror"     normal
      prefix       "/events/"   low
      """;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @TempDir Path directory;

  @BeforeEach
  void assumeTidemark() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
  }

  private static Result run(String endpoint, String arguments) {
    return TidemarkctlRunner.of("--endpoints=" + endpoint).with(arguments.split(" ", -1)).run();
  }

  private static String ctl(String endpoint, String arguments) {
    Result result = run(endpoint, arguments);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  private static String error(String endpoint, String arguments) {
    Result result = run(endpoint, arguments);
    return result.exitCode() + " " + result.err().lines().findFirst().orElse("");
  }

  private static void setPolicies(String endpoint) {
    for (String policy :
        List.of(
            "--prefix /events/ --priority low",
            "--certificate mirror --priority normal",
            "--for-user apiserver --priority high")) {
      assertEquals("Policy set\n", ctl(endpoint, "policy set " + policy));
    }
  }

  @Test
  void setsListsAndDeletes() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      String endpoint = cluster.member(0).clientEndpoint().toString();
      setPolicies(endpoint);
      assertEquals(POLICIES, ctl(endpoint, "policy list"));
      assertEquals("Policy deleted\n", ctl(endpoint, "policy delete --certificate mirror"));
      assertEquals("Policy deleted\n", ctl(endpoint, "policy delete --prefix /events/"));
      assertEquals(
          "| user | \"apiserver\" |     high |",
          ctl(endpoint, "policy list -w table").lines().toList().get(3));
      assertEquals(
          "[{\"user\":\"apiserver\",\"priority\":\"high\"}]",
          JsonParser.parseString(ctl(endpoint, "policy list -w json"))
              .getAsJsonObject()
              .get("policies")
              .toString());

      assertEquals(
          "1 Error: etcdserver: policy not found", error(endpoint, "policy delete --prefix /"));
      assertEquals(
          "1 Error: tidemark: invalid priority \"top\": the valid values are high, normal and low",
          error(endpoint, "policy set --prefix / --priority top"));
      for (String option :
          List.of("--coalesce", "--keys-only", "--priority low --coalesce=false")) {
        assertEquals(
            "128 Error: a policy cannot set --coalesce or --keys-only; the client must request them,"
                + " with the gRPC metadata tidemark-watch-coalesce and tidemark-watch-keys-only or"
                + " with the same options of `tidemarkctl watch`",
            error(endpoint, "policy set --prefix / " + option));
      }
      assertEquals(
          "128 Error: give exactly one of --for-user, --certificate and --prefix (--user only logs in)",
          error(endpoint, "policy set --user apiserver --priority high"));
      assertEquals("128 Error: give --priority", error(endpoint, "policy set --prefix /"));
    }
  }

  @Test
  @Tag("long")
  @RequiresEtcd37
  void etcdAcceptsABackupWithPoliciesAndPassesThemOn() {
    Path file = directory.resolve("tidemark.db");
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      String endpoint = cluster.member(0).clientEndpoint().toString();
      setPolicies(endpoint);
      ctl(endpoint, "put k v");
      ctl(endpoint, "snapshot save " + file);
    }
    Result status = EtcdBinaries.etcdutl("snapshot", "status", file.toString()).run(TIMEOUT);
    assertEquals(status.out(), ctl("", "snapshot status " + file), status::describe);

    ProcessCluster etcd =
        clustersExtension.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(file));
    assertEquals("k\nv\n", ctl(etcd.endpoint(0), "get k"));
    Path fromEtcd = directory.resolve("etcd.db");
    ctl(etcd.endpoint(0), "snapshot save " + fromEtcd);

    ProcessCluster restored = clustersExtension.start(ClusterSpec.of(1).restoredFrom(fromEtcd));
    assertEquals(POLICIES, ctl(restored.endpoint(0), "policy list"));
  }

  @Test
  @Tag("long")
  void aSnapshotInstallReplacesThePolicies() {
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(3).flags("--snapshot-count=10", "--snapshot-catchup-entries=1"));
    int leader = cluster.awaitLeader();
    int follower = cluster.otherThan(leader);
    Await.until(
        "feature level 2",
        TIMEOUT,
        () ->
            run(cluster.endpoint(follower), "policy set --prefix old --priority low").exitCode()
                == 0);
    cluster.kill(follower);
    ctl(cluster.endpoint(leader), "policy delete --prefix old");
    setPolicies(cluster.endpoint(leader));
    long index = cluster.client(leader).status().orThrow().getRaftIndex();
    // The log is purged in whole segments.
    String value = "x".repeat(256 * 1024);
    Await.until(
        "a purged log",
        TIMEOUT,
        () ->
            cluster.client(leader).put("k", value).isSuccess()
                && cluster.metrics(leader).get("tidemark_raft_log_start_index") > index);
    cluster.restart(follower);
    assertEquals(POLICIES, ctl(cluster.endpoint(follower), "policy list"));
    assertTrue(cluster.metrics(follower).get("tidemark_snapshot_installs_total") >= 1);
  }
}
