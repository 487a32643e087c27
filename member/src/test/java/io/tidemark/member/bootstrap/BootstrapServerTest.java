package io.tidemark.member.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.peer.DiscoveryRpc;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BootstrapServerTest {
  @Test
  void limitsItsConnectionsAndTheUrlsToCall(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1);
        PeerTransport transport = new PeerTransport("test", null)) {
      RaftMemberConfig config = cluster.initialMemberConfig(0);
      int port = config.listenPeerUrls().get(0).getPort();
      List<Socket> sockets = new ArrayList<>();
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try (BootstrapServer server = new BootstrapServer(config, config.directory(), 7, transport)) {
        for (int i = 0; i <= 128; i++) {
          sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        }
        sockets.get(0).setSoTimeout(30_000);
        sockets.get(0).getInputStream().transferTo(OutputStream.nullOutputStream()); // evicted

        List<String> urls = IntStream.range(10, 60).mapToObj(i -> "http://a:" + i).toList();
        for (int id = 1; id <= 20; id++) {
          DescribeClusterRequest.Builder request = DescribeClusterRequest.newBuilder();
          request
              .getCallerBuilder()
              .setMemberId(id)
              .addAllPeerUrls(urls)
              .addAllRecipientUrls(config.initialPeerUrls());
          assertEquals(
              7,
              DiscoveryRpc.describe(channel, request.build(), TimeUnit.MINUTES.toNanos(1))
                  .get()
                  .getJoiningId());
        }
        assertEquals(
            Collections.nCopies(16, 8),
            server.callers().stream().map(caller -> caller.peerUrls().size()).toList());
      } finally {
        channel.shutdownNow();
        for (Socket socket : sockets) {
          socket.close();
        }
      }
    }
  }
}
