package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a flood of idle connections to the peer ports does not prevent a leader election. */
@Tag("security")
class PeerPortFloodIT {
  /** The peer port's quota is 96 connections with 1024 file descriptors. */
  private static final int CONNECTIONS = 100;

  @TempDir Path directory;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void electsALeaderDespiteSilentConnections() throws Exception {
    assertFailsOver(ClusterSpec.of(3), port -> new Socket(InetAddress.getLoopbackAddress(), port));
  }

  /** With {@code --peer-auto-tls}, any client completes the handshake. */
  @Test
  @Tag("long")
  void electsALeaderDespiteIdleTlsConnections() throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    assertFailsOver(
        ClusterSpec.of(3).withPeerTls().flags("--peer-auto-tls"),
        port -> {
          SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
          SSLParameters parameters = socket.getSSLParameters();
          parameters.setApplicationProtocols(new String[] {"h2"});
          socket.setSSLParameters(parameters);
          socket.startHandshake();
          return socket;
        });
  }

  private interface Connector {
    Socket connect(int port) throws IOException;
  }

  private void assertFailsOver(ClusterSpec spec, Connector connector) throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "the limit is set in the launcher");
    // The launcher is a bash script, and bash sources this file first.
    Path limit = Files.writeString(directory.resolve("limit.sh"), "ulimit -n 1024\n");
    ProcessCluster cluster =
        clusters.register(
            spec.start(member -> member.withEnvironment(Map.of("BASH_ENV", limit.toString()))));
    int leader = cluster.awaitLeader();
    long revision = cluster.client(leader).put("before", "").orThrow().getHeader().getRevision();

    flood(cluster, leader, connector);
    cluster.kill(leader);
    flood(cluster, leader, connector); // takes the slots that the leader's connections freed

    int next = cluster.awaitLeader(cluster.allBut(leader));
    assertEquals(
        revision + 1, cluster.client(next).put("after", "").orThrow().getHeader().getRevision());
  }

  private void flood(ProcessCluster cluster, int leader, Connector connector) throws IOException {
    for (int follower : cluster.allBut(leader)) {
      for (int i = 0; i < CONNECTIONS; i++) {
        clusters.register(connector.connect(cluster.member(follower).spec().peerPort()));
      }
    }
  }
}
