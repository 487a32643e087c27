package io.tidemark.it.standby;

import static io.tidemark.it.standby.Standbys.TIMEOUT;
import static io.tidemark.it.standby.Standbys.assertFails;
import static io.tidemark.it.standby.Standbys.assertResult;
import static io.tidemark.it.standby.Standbys.awaitResult;
import static io.tidemark.it.standby.Standbys.ctl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Throwables;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a standby does its source no harm, and that its status tells the truth about that
 * source.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StandbySourceIT {
  private static final String SNAPSHOTS = "tidemark_standby_snapshots_total";

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void aLargeBacklogComesAsASnapshotAndNoBacklogGetsATime() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.7");
    MemberClient source = etcd.client(0);
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    long start = System.currentTimeMillis();
    source.put("key", "live").orThrow();
    assertEquals(2, Standbys.awaitRevision(cluster.client(0)));
    assertTrue(Standbys.timeOf(cluster.client(0), 2) >= start - 1000);

    cluster.kill(0);
    source.put("key", "missed").orThrow();
    cluster.restart(0);
    assertEquals(3, Standbys.awaitRevision(cluster.client(0)));
    assertEquals(0, cluster.metrics(0).get(SNAPSHOTS));
    assertEquals(0, Standbys.timeOf(cluster.client(0), 3));

    cluster.kill(0);
    IntStream.range(0, 48).forEach(i -> source.put("key", "v".repeat(1 << 20)).orThrow());
    Await.until(
        "etcd's commit", TIMEOUT, () -> source.status().orThrow().getDbSizeInUse() > 48 << 20);
    cluster.restart(0);
    assertEquals(51, Standbys.awaitRevision(cluster.client(0)));
    assertEquals(1, cluster.metrics(0).get(SNAPSHOTS));
    assertEquals(0, etcd.metrics(0).get("etcd_debugging_mvcc_slow_watcher_total"));
  }

  /** With fragments, this deletion takes etcd half a minute of CPU time. */
  @Test
  void aLargeDeletionCostsEtcdLittle() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.7", "--max-txn-ops=5000");
    MemberClient standby = clusters.startEmbedded(Standbys.of(etcd, 1)).client(0);
    for (int batch = 0; batch < 12; batch++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < 5000; i++) {
        txn.addSuccess(Standbys.put("/jobs/queue/item-" + (batch * 5000 + i), "", 0));
      }
      etcd.client(0).txn(txn.build()).orThrow();
    }
    double before = etcd.metrics(0).get("process_cpu_seconds_total");
    etcd.client(0).delete(Standbys.deletePrefix("/jobs/")).orThrow();
    assertEquals(14, Standbys.awaitRevision(standby));
    assertEquals(0, standby.range(Standbys.everything().build()).orThrow().getCount());
    double used = etcd.metrics(0).get("process_cpu_seconds_total") - before;
    assertTrue(used < 8, used + " s");
  }

  @Test
  void whatTheSourceCompactsDuringALoadNeedsNoSecondSnapshot() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.7");
    MemberClient source = etcd.client(0);
    source.put("key", "").orThrow();
    AtomicBoolean first = new AtomicBoolean(true);
    Failpoint.BEFORE_LOAD_PART.enable(() -> {
      if (first.getAndSet(false)) {
        Await.until(
            "a synced watcher",
            TIMEOUT,
            () -> etcd.metrics(0).get("etcd_debugging_mvcc_watcher_total") == 1);
        IntStream.range(0, 40).forEach(i -> source.put("key/" + i, "v".repeat(100_000)).orThrow());
        source.compact(42).orThrow();
      }
    });
    try {
      ProcessCluster cluster = clusters.startWithFailpoints(Standbys.of(etcd, 1));
      assertEquals(42, Standbys.awaitRevision(cluster.client(0)));
      assertEquals(1, cluster.metrics(0).get(SNAPSHOTS));
      assertResult(0, "41 keys", ctl(cluster, "standby verify"));
    } finally {
      Failpoint.BEFORE_LOAD_PART.disable();
    }
  }

  /** After a large revision, the watch starts with the next one, which is the compact revision. */
  @Test
  void aDeletionThatOldEtcdLeavesOutOfAWatchIsNotLost() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.5", "--max-txn-ops=5000");
    MemberClient source = etcd.client(0);
    TxnRequest.Builder large = TxnRequest.newBuilder();
    IntStream.range(0, 2100).forEach(i -> large.addSuccess(Standbys.put("key/" + i, "", 0)));
    source.txn(large.build()).orThrow();
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));
    cluster.kill(0);
    TxnRequest.Builder mixed = TxnRequest.newBuilder().addSuccess(Standbys.put("other", "", 0));
    mixed.addSuccessBuilder().setRequestDeleteRange(Standbys.deletePrefix("key/7"));
    source.txn(mixed.build()).orThrow();
    source.put("key/7", "again").orThrow();
    var unused =
        KVGrpc.newBlockingStub(source.channel())
            .compact(CompactionRequest.newBuilder().setRevision(3).setPhysical(true).build());

    cluster.restart(0);
    assertEquals(4, Standbys.awaitRevision(cluster.client(0)));
    RangeRequest atDeletion = Standbys.everything().setRevision(3).build();
    assertEquals(
        source.range(atDeletion).orThrow().getKvsList(),
        cluster.client(0).range(atDeletion).orThrow().getKvsList());
    assertEquals(1, cluster.metrics(0).get(SNAPSHOTS));
  }

  @Test
  void oneMemberOfAnotherClusterDoesNotEndTheStandby() {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.7");
    ProcessCluster wrong = Standbys.startEtcd(clusters, "3.7");
    etcd.client(0).put("key", "right").orThrow();
    String right = "http://" + etcd.endpoint(0);
    String urls =
        String.join(
            ",", "http://" + wrong.endpoint(0), right, right.replace("127.0.0.1", "localhost"));
    ProcessCluster cluster =
        clusters.startEmbedded(ClusterSpec.of(1, Product.TIDEMARK).flags("--standby-of=" + urls));
    assertEquals(2, Standbys.awaitRevision(cluster.client(0)));

    etcd.kill(0);
    awaitResult(1, "has another history", () -> ctl(cluster, "standby status"));
    etcd.restart(0);
    etcd.client(0).put("key", "again").orThrow();
    assertEquals(3, Standbys.awaitRevision(cluster.client(0)));
    awaitResult(0, "following", () -> ctl(cluster, "standby status"));
  }

  @Test
  void keysOfTheV2StoreStopAPromotion() throws IOException, InterruptedException {
    ProcessCluster etcd = Standbys.startEtcd(clusters, "3.5", "--enable-v2");
    assertFalse(ctl(etcd, "standby preflight").out().contains("v2 store"));
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI key = etcd.member(0).spec().clientUrl().resolve("/v2/keys/leader?value=db1");
      HttpRequest put =
          HttpRequest.newBuilder(key).PUT(HttpRequest.BodyPublishers.noBody()).build();
      assertEquals(201, http.send(put, HttpResponse.BodyHandlers.discarding()).statusCode());
    }
    ProcessCluster cluster = clusters.startEmbedded(Standbys.of(etcd, 1));

    assertResult(1, "keys in its v2 store", ctl(etcd, "standby preflight"));
    awaitResult(1, "keys in its v2 store", () -> ctl(cluster, "standby status"));
    assertResult(1, "keys in its v2 store", ctl(cluster, "standby promote"));
    etcd.client(0).put("key", "").orThrow();
  }

  @Test
  void aStandbyWithAnOpenPortDoesNotPublishASourceThatDemandsCertificates(@TempDir Path directory) {
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "ca");
    TestCertificateAuthority.Identity server = ca.issue("localhost");
    TestCertificateAuthority.Identity client = ca.issue("root");
    String url = "https://127.0.0.1:" + PortAllocator.allocate();
    ProcessCluster etcd =
        clusters.register(
            ClusterSpec.of(1, Product.ETCD)
                .start(spec ->
                    spec.withFlags(
                        "--listen-client-urls=" + spec.clientUrl() + "," + url,
                        "--bcrypt-cost=4",
                        "--cert-file=" + server.certificate(),
                        "--key-file=" + server.key(),
                        "--client-cert-auth",
                        "--trusted-ca-file=" + ca.certificate())));
    etcd.client(0).put("secret", "").orThrow();
    ClusterSpec standby =
        ClusterSpec.of(1, Product.TIDEMARK)
            .flags(
                "--standby-of=" + url,
                "--standby-cacert=" + ca.certificate(),
                "--standby-cert=" + client.certificate(),
                "--standby-key=" + client.key());
    Throwable refused = assertThrows(Throwable.class, () -> clusters.start(standby));
    assertTrue(
        Throwables.getStackTraceAsString(refused).contains("would show its keys to anyone"),
        refused::toString);

    Standbys.addUser(etcd.client(0), "root");
    var unused = etcd.client(0).auth().authEnable(AuthEnableRequest.getDefaultInstance());
    ProcessCluster cluster = clusters.startEmbedded(standby);
    awaitResult(0, "following", () -> ctl(cluster, "standby status --user=root:p"));
    var disabled =
        etcd.client(0)
            .login("root", "p")
            .auth()
            .authDisable(AuthDisableRequest.getDefaultInstance());
    awaitResult(
        1, "would show its keys to anyone", () -> ctl(cluster, "standby status --user=root:p"));
    assertFails("user name is empty", cluster.client(0).getSerializable("secret"));
  }
}
