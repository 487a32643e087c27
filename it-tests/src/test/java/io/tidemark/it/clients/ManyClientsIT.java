package io.tidemark.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that members with the chart's memory serve what etcd serves in it. */
@Tag("long")
@ResourceIntensive
final class ManyClientsIT {
  private static final String MEMORY = "--memory-bytes=1073741824";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final ByteSequence KEY = ByteSequence.from("key", UTF_8);
  private static final int WATCHERS = 30_000;

  private static Client connect(ProcessCluster cluster) {
    return Client.builder()
        .endpoints(
            IntStream.range(0, cluster.size())
                .mapToObj(i -> "http://" + cluster.endpoint(i))
                .toArray(String[]::new))
        .loadBalancerPolicy("round_robin")
        .build();
  }

  private static double sum(ProcessCluster cluster, String metric) {
    return IntStream.range(0, cluster.size())
        .mapToDouble(i -> cluster.metrics(i).get(metric))
        .sum();
  }

  private static void awaitWatchers(ProcessCluster cluster) {
    Await.until(
        "all watchers",
        TIMEOUT,
        () -> sum(cluster, "etcd_debugging_mvcc_watcher_total") == WATCHERS);
    assertEquals(0, sum(cluster, "tidemark_rejections_total{limit=\"client_memory\"}"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void jetcdKeepsItsWatchersThroughARollingRestart(int members) {
    try (ProcessCluster cluster = ClusterSpec.of(members).flags(MEMORY).start();
        Client client = connect(cluster)) {
      Set<Integer> notified = ConcurrentHashMap.newKeySet();
      for (int i = 0; i < WATCHERS; i++) {
        int index = i;
        client
            .getWatchClient()
            .watch(KEY, response -> response.getEvents().forEach(event -> notified.add(index)));
      }
      awaitWatchers(cluster);
      for (int i = 0; i < members; i++) {
        cluster.member(i).terminate();
        assertEquals(0, cluster.member(i).awaitExit(TIMEOUT));
        cluster.restart(i);
        awaitWatchers(cluster);
      }
      client.getKVClient().put(KEY, KEY).join();
      Await.until("an event for each watcher", TIMEOUT, () -> notified.size() == WATCHERS);
    }
  }

  /** Each connection fills its header table, or leaves a header block or a frame unfinished. */
  @ParameterizedTest
  @CsvSource({
    "000258010400000001, 4001610162, 120",
    "003e80010000000001, 90, 16000",
    "004000630000000000, 00, 16383"
  })
  void memberSurvivesConnectionsThatGrow(String frameHeader, String unit, int count)
      throws Exception {
    ByteString frames =
        ByteString.copyFromUtf8("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            .concat(ByteString.fromHex("000000040000000000" + frameHeader + unit.repeat(count)));
    List<Socket> sockets = new ArrayList<>();
    try (ProcessCluster cluster = ClusterSpec.of(1).flags("--memory-bytes=536870912").start()) {
      MemberClient client = cluster.client(0).withTimeout(TIMEOUT);
      client.put("key", "before").orThrow();
      for (int i = 0; i < 9000; i++) {
        sockets.add(
            new Socket(InetAddress.getLoopbackAddress(), cluster.member(0).spec().clientPort()));
        try {
          sockets.get(i).getOutputStream().write(frames.toByteArray());
        } catch (SocketException rejected) {
          sockets.get(i).close();
        }
      }
      client.put("key", "after").orThrow();
      assertTrue(cluster.member(0).liveHeapBytes() < 128 << 20);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"100000, 1", "5000, 60000", "600, 200000"})
  void burstOfWritesAndReadsSucceeds(int calls, int valueBytes) {
    try (ProcessCluster cluster = ClusterSpec.of(1).flags(MEMORY).start();
        Client client = connect(cluster)) {
      ByteSequence value = ByteSequence.from(new byte[valueBytes]);
      Stream.generate(() -> client.getKVClient().put(KEY, value))
          .limit(calls)
          .toList()
          .forEach(CompletableFuture::join);
      Stream.generate(() ->
              client
                  .getKVClient()
                  .get(KEY)
                  .thenApply(response -> response.getKvs().get(0).getVersion()))
          .limit(calls)
          .toList()
          .forEach(version -> assertEquals(calls, version.join()));
    }
  }
}
