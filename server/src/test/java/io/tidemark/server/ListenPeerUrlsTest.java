package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a member accepts peer connections on every URL in {@code --listen-peer-urls}. */
@Timeout(60)
@Tag("slow")
final class ListenPeerUrlsTest {
  @Test
  void listensOnEveryPeerUrl(@TempDir Path data) throws Exception {
    int port = FreePorts.take();
    String urls = "http://127.0.0.1:" + port + ",http://127.0.0.2:" + port;
    try (SingleMemberCluster server =
            SingleMemberCluster.start(data, "--listen-peer-urls=" + urls);
        Socket first = new Socket("127.0.0.1", server.member.peerPort());
        Socket second = new Socket("127.0.0.2", port)) {
      assertTrue(first.isConnected() && second.isConnected());
    }
  }

  @Test
  void onlyTheHttpListenerAcceptsPlaintextAndEachMemberDialsTheSchemeOfItsPeer(@TempDir Path data)
      throws Exception {
    int httpPort = FreePorts.take();
    int httpsPort = FreePorts.take();
    String a = "http://127.0.0.1:" + httpPort;
    String b = "https://127.0.0.1:" + FreePorts.take();
    String listeners =
        "--listen-peer-urls=https://127.0.0.1:%d,http://0.0.0.0:%d".formatted(httpsPort, httpPort);
    try (SingleMemberCluster first =
            SingleMemberCluster.launch(
                SingleMemberCluster.config(
                    "a", a, data.resolve("a"), List.of("b=" + b), "--peer-auto-tls", listeners));
        SingleMemberCluster second =
            SingleMemberCluster.launch(
                SingleMemberCluster.config(
                    "b", b, data.resolve("b"), List.of("a=" + a), "--peer-auto-tls"))) {
      first.member.ready().get();
      second.member.ready().get();
      assertTrue(acceptsPlaintext(httpPort));
      assertFalse(acceptsPlaintext(httpsPort));
    }
  }

  /** Returns whether the response to the HTTP/2 preface starts like a SETTINGS frame. */
  private static boolean acceptsPlaintext(int port) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket
          .getOutputStream()
          .write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      return socket.getInputStream().read() == 0;
    }
  }
}
