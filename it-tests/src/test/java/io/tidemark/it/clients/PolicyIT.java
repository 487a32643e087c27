package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.testkit.TestCertificates;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tidemarkctl policy}, and the effect and durability of policies. */
@Tag("clients")
final class PolicyIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String POLICIES =
      """
      KIND         SUBJECT      PRIORITY  COALESCE  KEYS ONLY
      user         "apiserver"  high      -         -
      certificate  "mirror"     -         false     true
      prefix       "/events/"   low       true      -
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
            "--prefix /events/ --priority low --coalesce",
            "--certificate mirror --keys-only --coalesce=false",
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
          "| user | \"apiserver\" |     high |        - |         - |",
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
      assertEquals(
          "128 Error: Invalid value for option '--coalesce': 'maybe' is not a boolean; the valid values are true and false",
          error(endpoint, "policy set --prefix / --coalesce=maybe"));
      assertEquals(
          "128 Error: give exactly one of --for-user, --certificate and --prefix (--user only logs in)",
          error(endpoint, "policy set --user apiserver --priority high"));
      assertEquals(
          "128 Error: give --priority, --coalesce or --keys-only",
          error(endpoint, "policy set --prefix /"));
    }
  }

  /** Authentication is disabled. The common name of the client's certificate is root. */
  @Test
  void certificateAndPrefixPoliciesReachAnUnmodifiedWatcher() throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withSsl(true).withAdditionalArgs("--client-cert-auth").start()) {
      TestCertificates files = cluster.certificates().orElseThrow();
      URI url = cluster.member(0).clientEndpoint();
      String tls =
          "--cacert=%s --cert=%s --key=%s "
              .formatted(files.caFile(), files.clientCertFile(), files.clientKeyFile());
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(url.getHost(), url.getPort())
              .sslContext(
                  GrpcSslContexts.forClient()
                      .trustManager(files.caFile().toFile())
                      .keyManager(files.clientCertFile().toFile(), files.clientKeyFile().toFile())
                      .build())
              .build();
      try {
        BlockingClientCall<WatchRequest, WatchResponse> watch =
            ClientCalls.blockingBidiStreamingCall(
                channel, WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        ctl(url.toString(), tls + "put /a/k v");
        ctl(url.toString(), tls + "policy set --certificate other --keys-only");
        ctl(url.toString(), tls + "policy set --prefix /a/ --keys-only");
        assertEquals("", firstValue(watch, "/a/", "/a0"));
        assertEquals("v", firstValue(watch, "/a/", "/b"));
        // A new watcher of an open stream gets the current policies.
        ctl(url.toString(), tls + "policy set --certificate root --keys-only");
        assertEquals("", firstValue(watch, "/a/", "/b"));
        ctl(url.toString(), tls + "policy set --certificate root --keys-only=false");
        assertEquals("v", firstValue(watch, "/a/", "/a0"));
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static String firstValue(
      BlockingClientCall<WatchRequest, WatchResponse> watch, String key, String rangeEnd)
      throws Exception {
    var unused =
        watch.write(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchProbe.request(key, rangeEnd, 1))
                .build());
    assertTrue(watch.read(TIMEOUT.toSeconds(), TimeUnit.SECONDS).getCreated());
    return watch
        .read(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .getEvents(0)
        .getKv()
        .getValue()
        .toStringUtf8();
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
            run(cluster.endpoint(follower), "policy set --prefix old --coalesce").exitCode() == 0);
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
