package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.Status;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.File;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@Tag("slow")
class TidemarkClusterTest {
  private static final String PUTS =
      "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\","
          + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";

  @Test
  void partitionOfOneClusterDoesNotAffectAnother() throws Exception {
    try (TidemarkCluster partitioned =
            TidemarkCluster.builder().withNodes(3).withPrefix("sick").start();
        TidemarkCluster healthy =
            TidemarkCluster.builder().withNodes(3).withPrefix("well").start()) {
      TidemarkMember leader = healthy.awaitLeader();
      long term = leader.term();
      TidemarkMember isolated = partitioned.awaitLeader();
      partitioned.partition(); // isolates every member
      try (StringKvClient stringKvClient = StringKvClient.connect(leader)) {
        for (int i = 0; i < 5; i++) {
          stringKvClient.put("well", String.valueOf(i));
        }
      }
      partitioned.heal();
      partitioned.isolate(isolated);
      TidemarkMember next = partitioned.awaitLeaderOtherThan(isolated);
      try (StringKvClient stringKvClient = StringKvClient.connect(next)) {
        stringKvClient.put("sick", "1");
        stringKvClient.put("sick", "2");
      }
      for (TidemarkMember member : partitioned.members()) {
        assertTrue(
            MemberHttpClient.metric(member, "etcd_disk_wal_fsync_duration_seconds_count") > 0);
      }
      assertTrue(leader.isLeader());
      assertEquals(term, leader.term());
      assertTrue(next.term() > 1);
      assertEquals(5, MemberHttpClient.metric(leader, PUTS));
      assertEquals(2, MemberHttpClient.metric(next, PUTS));
      assertEquals(0, MemberHttpClient.metric(isolated, PUTS));
    }
  }

  @Test
  void generatesTlsCertificatesPerCluster() throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withPrefix("tls").withSsl(true).start()) {
      assertEquals("https", cluster.clientEndpoints().get(0).getScheme());
      Path ca = cluster.certificates().orElseThrow().caFile();
      try (Client client =
              Client.builder()
                  .endpoints(cluster.clientEndpoints())
                  .authority("localhost")
                  .sslContext(tls -> tls.trustManager(ca.toFile()))
                  .build();
          TidemarkCluster other = TidemarkCluster.builder().withSsl(true).build()) {
        client
            .getKVClient()
            .put(StringKvClient.bytes("k"), StringKvClient.bytes("v"))
            .get(30, TimeUnit.SECONDS);
        assertFalse(Files.mismatch(ca, other.certificates().orElseThrow().caFile()) < 0);
      }
    }
  }

  @Test
  void supportsClientCertAuth() throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withPrefix("mutual")
            .withSsl(true)
            .withAdditionalArgs("--client-cert-auth")
            .start()) {
      TestCertificates files = cluster.certificates().orElseThrow();
      putOverTls(
          cluster,
          tls -> tls.keyManager(files.clientCertFile().toFile(), files.clientKeyFile().toFile()));

      ExecutionException refused =
          assertThrows(ExecutionException.class, () -> putOverTls(cluster, _ -> {}));
      assertEquals(Status.Code.UNAVAILABLE, Status.fromThrowable(refused).getCode());
    }
  }

  private static void putOverTls(TidemarkCluster cluster, Consumer<SslContextBuilder> identity)
      throws Exception {
    File authority = cluster.certificates().orElseThrow().caFile().toFile();
    try (Client client =
        Client.builder()
            .endpoints(cluster.clientEndpoints())
            .authority("localhost")
            .sslContext(tls -> identity.accept(tls.trustManager(authority)))
            .waitForReady(false)
            .retryMaxAttempts(0)
            .build()) {
      client
          .getKVClient()
          .put(StringKvClient.bytes("k"), StringKvClient.bytes("v"))
          .get(30, TimeUnit.SECONDS);
    }
  }

  @Test
  void leasesExpireWhenClockIsAdvanced() throws Exception {
    try (TidemarkCluster cluster = TidemarkCluster.builder().withPrefix("lease").start();
        StringKvClient stringKvClient = StringKvClient.connect(cluster)) {
      long lease =
          stringKvClient.client.getLeaseClient().grant(3600).get(30, TimeUnit.SECONDS).getID();
      CompletableFuture<WatchEvent> deleted = new CompletableFuture<>();
      stringKvClient
          .client
          .getWatchClient()
          .watch(
              StringKvClient.bytes("leased"),
              WatchOption.builder().withRevision(1).withNoPut(true).build(),
              events -> deleted.complete(events.getEvents().get(0)));
      PutOption leased = PutOption.builder().withLeaseId(lease).build();
      stringKvClient
          .client
          .getKVClient()
          .put(StringKvClient.bytes("leased"), StringKvClient.bytes("v"), leased)
          .get(30, TimeUnit.SECONDS);
      cluster.leaseClock().advance(Duration.ofMinutes(59));
      assertEquals(List.of("v"), stringKvClient.get("leased"));
      cluster.leaseClock().advance(Duration.ofMinutes(2));
      assertEquals(WatchEvent.EventType.DELETE, deleted.get(30, TimeUnit.SECONDS).getEventType());
      assertEquals(List.of(), stringKvClient.get("leased"));
    }
  }

  @Test
  void appliesAdditionalArgsAndRejectsInvalidOnes() throws Exception {
    ClusterBuilder invalid = TidemarkCluster.builder().withAdditionalArgs("--max-txn-ops=many");
    IllegalArgumentException rejection =
        assertThrows(IllegalArgumentException.class, invalid::start);
    assertTrue(String.valueOf(rejection.getMessage()).contains("max-txn-ops"), rejection::toString);
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withAdditionalArgs("--enable-grpc-gateway=false").start()) {
      String response =
          MemberHttpClient.post(cluster.member(0), "/v3/kv/range", "{\"key\":\"YQ==\"}");
      assertTrue(response.startsWith("HTTP/1.1 404"), response);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void nextClusterReopensDataDirectory(int nodes, @TempDir Path data) throws Exception {
    ClusterBuilder builder = TidemarkCluster.builder().withNodes(nodes).withDataDirectory(data);
    List<URI> peers;
    try (TidemarkCluster first = builder.start();
        StringKvClient stringKvClient = StringKvClient.connect(first)) {
      stringKvClient.put("a", "1");
      peers = first.peerEndpoints();
    }
    try (TidemarkCluster second = builder.start();
        StringKvClient stringKvClient = StringKvClient.connect(second)) {
      assertEquals(peers, second.peerEndpoints());
      assertEquals(List.of("1"), stringKvClient.get("a"));
    }
    assertThrows(IllegalArgumentException.class, builder.withNodes(nodes + 1)::build);
  }

  @Test
  void keepsExplicitDataDirectoryAndDeletesTemporaryOne(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("kept");
    Path memberDirectory;
    try (TidemarkCluster cluster = TidemarkCluster.builder().withDataDirectory(data).start();
        StringKvClient stringKvClient = StringKvClient.connect(cluster)) {
      stringKvClient.put("a", "1");
      memberDirectory = cluster.member(0).dataDirectory();
    }
    assertTrue(Files.isDirectory(memberDirectory));
    try (TidemarkCluster temporary = TidemarkCluster.builder().start()) {
      memberDirectory = temporary.member(0).dataDirectory();
      assertTrue(Files.isDirectory(memberDirectory));
    }
    assertFalse(Files.exists(memberDirectory));
  }
}
