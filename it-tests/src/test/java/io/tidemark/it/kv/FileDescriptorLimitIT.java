package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that idle connections cannot exhaust the file descriptors that storage needs. */
@Tag("kv")
class FileDescriptorLimitIT {
  private static final int CONNECTIONS = 1100;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path home;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void survivesMoreConnectionsThanFileDescriptors() throws Exception {
    int clientPort = PortAllocator.allocate();
    int peerPort = PortAllocator.allocate();
    int metricsPort = PortAllocator.allocate();
    // The launcher is a bash script, and bash sources this file first.
    Path limit = Files.writeString(home.resolve("limit.sh"), "ulimit -n 1024\n");
    MemberSpec spec =
        new MemberSpec(
            "m0",
            clientPort,
            peerPort,
            "http",
            home,
            "m0=http://127.0.0.1:" + peerPort,
            List.of("--listen-metrics-urls=http://127.0.0.1:" + metricsPort),
            Map.of("BASH_ENV", limit.toString()));
    MemberProcess member = clustersExtension.register(new MemberProcess(Product.TIDEMARK, spec));
    member.start();
    member.awaitReadyLine(TIMEOUT);
    MemberClient client =
        clustersExtension.register(MemberClient.connect(clientPort)).withTimeout(TIMEOUT);
    client.put("connected", "").orThrow();

    for (int port : List.of(clientPort, peerPort, metricsPort)) {
      for (int i = 0; i < CONNECTIONS; i++) {
        clustersExtension.register(new Socket(InetAddress.getLoopbackAddress(), port));
      }
    }
    // Write enough to roll a log segment and to flush a memtable, both of which open new files.
    ByteString value = ByteString.copyFrom(new byte[1_000_000]);
    for (int i = 0; i < 40; i++) {
      ByteString key = ByteString.copyFromUtf8("k" + i);
      client.put(PutRequest.newBuilder().setKey(key).setValue(value).build()).orThrow();
    }

    for (int port : List.of(clientPort, metricsPort)) {
      for (String probe : List.of("/livez", "/readyz", "/health")) {
        String response = Await.value(probe, TIMEOUT, () -> get(port, probe));
        assertEquals("HTTP/1.1 200 OK", response.lines().findFirst().orElseThrow());
      }
    }
    // Even when idle connections have just taken all overflow slots, a probe must succeed on its
    // first attempt.
    for (int i = 0; i < 50; i++) {
      clustersExtension.register(new Socket(InetAddress.getLoopbackAddress(), clientPort));
    }
    assertNotNull(get(clientPort, "/livez"));

    String metrics = Await.value("metrics", TIMEOUT, () -> get(metricsPort, "/metrics"));
    for (String listener : List.of("client", "peer", "metrics")) {
      String sample = "tidemark_connections_rejected_total{listener=\"" + listener + "\"} ";
      String line = metrics.lines().filter(l -> l.startsWith(sample)).findFirst().orElseThrow();
      assertTrue(Double.parseDouble(line.substring(sample.length())) > CONNECTIONS / 2.0, line);
    }
    member.output().awaitLine("a rejection", l -> l.contains("rejected connection"), TIMEOUT);
  }

  /** Returns the HTTP response, or null if the connection was closed without one. */
  private static @Nullable String get(int port, String path) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      String request = "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      byte[] response = socket.getInputStream().readAllBytes();
      return response.length == 0 ? null : new String(response, StandardCharsets.UTF_8);
    } catch (IOException rejected) {
      return null;
    }
  }
}
