package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.api.etcdserverpb.MoveLeaderResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that members tolerate stalls and panics injected through gofail-compatible failpoints
 * without losing data.
 */
@Tag("chaos")
class FailpointsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int PANIC_EXIT_CODE = 2;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  private final HttpClient http = HttpClient.newHttpClient();
  private int port;

  private String sendHttp(String method, String path, String body) throws Exception {
    var response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  /** Covers etcd issue 15247. */
  @Test
  void leaderWhoseDiskStallsIsReplaced() throws Exception {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd is built without gofail");
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    restartWithFailpoints(cluster);
    long stalled = cluster.client(0).status().orThrow().getHeader().getMemberId();
    MoveLeaderResponse unused =
        MaintenanceGrpc.newBlockingStub(cluster.client(cluster.awaitLeader()).channel())
            .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(stalled).build());
    cluster.client(0).put("a", "1").orThrow();

    assertEquals("204 ", sendHttp("PUT", "/walBeforeSync", "sleep(\"10m\")"));

    // The followers have the entry, so the next leader commits it.
    assertEquals(3, cluster.client(1).put("a", "2").orThrow().getHeader().getRevision());
    assertNotEquals(0, cluster.awaitLeader(cluster.allBut(0)));
    assertEquals(4, cluster.client(2).put("a", "3").orThrow().getHeader().getRevision());
    cluster.kill(0);
  }

  private void restartWithFailpoints(ProcessCluster cluster) {
    MemberProcess member = cluster.member(0);
    cluster.kill(0);
    port = PortAllocator.allocate();
    member.setSpec(member.spec().withEnvironment(Map.of("GOFAIL_HTTP", "127.0.0.1:" + port)));
    cluster.restart(0);
  }

  @Test
  void appliedEntrySurvivesPanicAfterApply() throws Exception {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd is built without gofail");
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(1));
    MemberProcess member = cluster.member(0);
    cluster.client(0).put("a", "1").orThrow();
    restartWithFailpoints(cluster);

    assertEquals("204 ", sendHttp("PUT", "/beforeApplyOneEntryNormal", "1*sleep(700)"));
    long startNanos = System.nanoTime();
    assertEquals(3, cluster.client(0).put("a", "2").orThrow().getHeader().getRevision());
    assertTrue(System.nanoTime() - startNanos >= Duration.ofMillis(700).toNanos());
    assertEquals("200 1", sendHttp("GET", "/beforeApplyOneEntryNormal/count", ""));

    assertEquals("204 ", sendHttp("PUT", "/afterApplyOneEntryNormal", "panic"));
    assertFalse(cluster.client(0).put("a", "3").isSuccess());
    assertEquals(PANIC_EXIT_CODE, member.awaitExit(TIMEOUT));
    assertTrue(
        member.recentOutput().contains("failpoint panic: afterApplyOneEntryNormal"),
        member::recentOutput);
    cluster.restart(0);
    var read = cluster.client(0).get("a").orThrow();
    assertEquals("3", read.getKvs(0).getValue().toStringUtf8());
    assertEquals(4, read.getHeader().getRevision());
    assertEquals(
        "404 failed to GET: failpoint: failpoint is disabled\n",
        sendHttp("GET", "/afterApplyOneEntryNormal", ""));
  }
}
