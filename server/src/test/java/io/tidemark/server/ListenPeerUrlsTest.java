package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.server.testing.TestPortAllocator;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a member accepts peer connections on every URL in {@code --listen-peer-urls}. */
@Timeout(60)
final class ListenPeerUrlsTest {
  @Test
  void listensOnEveryPeerUrl(@TempDir Path data) throws Exception {
    int port = TestPortAllocator.take();
    String urls = "http://127.0.0.1:" + port + ",http://127.0.0.2:" + port;
    try (SingleMemberCluster server =
            SingleMemberCluster.start(data, "--listen-peer-urls=" + urls);
        Socket first = new Socket("127.0.0.1", server.member.peerPort());
        Socket second = new Socket("127.0.0.2", port)) {
      assertTrue(first.isConnected() && second.isConnected());
    }
  }
}
