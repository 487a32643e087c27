package io.tidemark.it.kv;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a member with default settings queues request bursts, and that a stalled client does
 * not starve other clients.
 */
@Tag("kv")
class OverloadIT {
  private static final int CONCURRENCY = 64;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1_500_000]);
  private static final Map<String, Long> ALL_OK = Map.of("OK", (long) CONCURRENCY);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(20);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @SuppressWarnings("NullAway.Init")
  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.start(ClusterSpec.of(1));
  }

  @Test
  void aBurstOnOneConnectionSucceeds() {
    MemberClient client = cluster.client(0).withTimeout(TIMEOUT);
    assertEquals(ALL_OK, concurrently(i -> outcome(client.put(put("one/" + i)))));
  }

  @Test
  void aBurstOnManyConnectionsSucceeds() {
    assertEquals(
        ALL_OK,
        concurrently(i -> {
          try (MemberClient client = MemberClient.connect(port())) {
            return outcome(client.withTimeout(TIMEOUT).put(put("many/" + i)));
          }
        }));
  }

  @Test
  void aBurstThroughTheGatewaySucceeds() {
    String value = Base64.getEncoder().encodeToString(VALUE.toByteArray());
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    HttpRequest request =
        HttpRequest.newBuilder(cluster.member(0).spec().clientUrl().resolve("/v3/kv/put"))
            .timeout(TIMEOUT)
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"key\":\"eg==\",\"value\":\"" + value + "\"}"))
            .build();
    assertEquals(
        ALL_OK,
        concurrently(i ->
            http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .thenApply(response -> response.statusCode() == 200 ? "OK" : response.body())
                .exceptionally(Throwable::toString)
                .join()));
  }

  @Test
  void aClientThatStopsReadingStarvesNoOther() throws Exception {
    MemberClient client = cluster.client(0);
    client.put("small/a", "v").orThrow();
    for (int i = 0; i < 3; i++) {
      client.put(put("large/" + i)).orThrow();
    }
    ManagedChannel stalled = smallWindowChannel(port());
    try {
      CompletableFuture<Void> headersReceived = new CompletableFuture<>();
      for (int i = 0; i < CONCURRENCY; i++) {
        startUnreadRange(stalled, "large", headersReceived);
      }
      headersReceived.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);

      assertEquals(1, client.range(prefix("small")).orThrow().getKvsCount());
      assertEquals(3, client.range(prefix("large")).orThrow().getKvsCount());
    } finally {
      stalled.shutdownNow();
    }
  }

  @Test
  void clientsThatStopSendingDelayNoOther() throws Exception {
    String head = "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 3000000\r\n\r\n";
    byte[] start = (head + " ".repeat(64 * 1024)).getBytes(StandardCharsets.US_ASCII);
    List<Socket> stalled = new ArrayList<>();
    try {
      for (int i = 0; i < 60; i++) {
        stalled.add(new Socket(InetAddress.getLoopbackAddress(), port()));
        stalled.get(i).getOutputStream().write(start);
      }
      cluster.client(0).put("after", "the stalled requests").orThrow();
      assertEquals(
          "OK", outcome(cluster.client(0).withTimeout(SHORT_TIMEOUT).put(put("undelayed"))));
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
    }
  }

  @Test
  void hugeUnreadResponseDelaysNoOther() throws Exception {
    MemberClient client = cluster.client(0).withTimeout(SHORT_TIMEOUT);
    client.put("busy/a", "v".repeat(8000)).orThrow();
    for (int i = 0; i < 24; i++) {
      client.put(put("huge/" + i)).orThrow();
    }
    ManagedChannel stalled = smallWindowChannel(port());
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try {
      CompletableFuture<Void> headersReceived = new CompletableFuture<>();
      startUnreadRange(stalled, "huge", headersReceived);
      headersReceived.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      var unused =
          timer.scheduleWithFixedDelay(
              () -> KVGrpc.newBlockingStub(stalled).range(prefix("busy")),
              0,
              100,
              TimeUnit.MILLISECONDS);
      assertEquals(24, client.range(prefix("huge")).orThrow().getKvsCount());
    } finally {
      timer.shutdownNow();
      stalled.shutdownNow();
    }
  }

  /**
   * Starts a Range call and never reads its response, so that the flow-control window stays closed.
   */
  static void startUnreadRange(
      ManagedChannel channel, String directory, CompletableFuture<Void> headersReceived) {
    var call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            headersReceived.complete(null);
          }
        },
        new Metadata());
    call.sendMessage(prefix(directory));
    call.halfClose();
  }

  private static Map<String, Long> concurrently(IntFunction<String> request) {
    return concurrently(CONCURRENCY, request);
  }

  /** Runs the requests concurrently and counts their outcomes. */
  static Map<String, Long> concurrently(int count, IntFunction<String> request) {
    ExecutorService clients = Executors.newFixedThreadPool(count);
    try {
      List<CompletableFuture<String>> outcomes =
          IntStream.range(0, count)
              .mapToObj(i -> CompletableFuture.supplyAsync(() -> request.apply(i), clients))
              .toList();
      return outcomes.stream().collect(groupingBy(CompletableFuture::join, counting()));
    } finally {
      clients.shutdownNow();
    }
  }

  static ManagedChannel smallWindowChannel(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port)
        .usePlaintext()
        .flowControlWindow(64 * 1024)
        .build();
  }

  static String outcome(CallResult<?> callResult) {
    return callResult.isSuccess() ? "OK" : callResult.describe();
  }

  private static int port() {
    return cluster.member(0).spec().clientPort();
  }

  static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(VALUE).build();
  }

  static RangeRequest prefix(String directory) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(directory + "/"))
        .setRangeEnd(ByteString.copyFromUtf8(directory + "0"))
        .build();
  }
}
