package io.tidemark.server.http.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.Limit;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@Tag("slow")
class MetricsPortTest {
  private static HttpResponse<String> get(int port, String path) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build(),
            BodyHandlers.ofString());
  }

  /** Access to the metrics port must not give access to the member's data. */
  @ParameterizedTest
  @CsvSource({"--metrics=basic, users", "--metrics-name-users, user:root"})
  void showsMetricsAndHealthAndNothingElse(String flag, String label, @TempDir Path data)
      throws Exception {
    int port = FreePorts.take();
    try (SingleMemberCluster server =
        SingleMemberCluster.start(
            data, flag, "--bcrypt-cost=4", "--listen-metrics-urls=http://127.0.0.1:" + port)) {
      assertEquals("{\"health\":\"true\",\"reason\":\"\"}", get(port, "/health").body());
      assertEquals("ok\n", get(port, "/readyz").body());
      assertTrue(get(port, "/metrics").body().contains("\netcd_server_has_leader 1\n"));
      for (String path : new String[] {"/version", "/tidemark/status", "/v3/kv/range"}) {
        assertEquals(404, get(port, path).statusCode(), path);
      }
      int clientPort = server.member.clientPorts().get(0);
      assertEquals(200, get(clientPort, "/version").statusCode());
      assertEquals(200, get(clientPort, "/metrics").statusCode());
      assertEquals(404, get(clientPort, "/nothing").statusCode());

      // With authentication, only the metrics port names clients.
      assertTrue(get(clientPort, "/metrics").body().contains("\ntidemark_client_requests_total{"));
      server.enableAuth();
      var put =
          KVGrpc.newBlockingStub(server.asRoot("r"))
              .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
      assertTrue(
          get(port, "/metrics")
              .body()
              .contains("\ntidemark_client_requests_total{client=\"" + label + "\"} 1\n"));
      long rejections = ClientAccount.totalRejections(Limit.WRITE_SIZE) + 1;
      PutRequest large =
          PutRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1_600_000])).build();
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.asRoot("r"));
      assertThrows(StatusRuntimeException.class, () -> kv.put(large));
      assertTrue(
          get(port, "/metrics")
              .body()
              .contains("\ntidemark_client_rejections_total{client=\"" + label + "\"} 1\n"));
      String onClientPort = get(clientPort, "/metrics").body();
      assertTrue(
          onClientPort.contains(
              "\ntidemark_rejections_total{limit=\"write_size\"} " + rejections + "\n"));
      assertTrue(onClientPort.contains("\netcd_server_has_leader 1\n"));
      assertFalse(onClientPort.contains("tidemark_client_"));
      assertEquals(label.contains("root"), get(port, "/metrics").body().contains("root"));
    }
  }

  @Test
  void proposalsCountWritesAndSurviveARestart(@TempDir Path data) throws Exception {
    int writes = 500;
    long proposals;
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      long before = metric(server, "etcd_server_proposals_applied_total");
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(server.channel);
      Futures.allAsList(Stream.generate(() -> kv.put(put)).limit(writes).toList()).get();
      var unused = kv.put(put).get(); // the applied index has then passed the earlier entries
      proposals = metric(server, "etcd_server_proposals_committed_total");
      assertEquals(writes + 1, proposals - before, 2);
      assertEquals(proposals, metric(server, "etcd_server_proposals_applied_total"), 1);
      assertTrue(metric(server, "tidemark_applied_index") < writes);
    }
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      assertTrue(metric(server, "etcd_server_proposals_applied_total") >= proposals);
    }
  }

  private static long metric(SingleMemberCluster server, String name) throws Exception {
    return get(server.member.clientPorts().get(0), "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow();
  }
}
