package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.raftcore.ratis.transport.PeerTransport;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Simulates a dead peer with a full accept queue, which makes the kernel drop packets silently. */
class TcpUserTimeoutTest {
  @BeforeAll
  static void installConfigurator() throws ClassNotFoundException {
    Class.forName(PeerTransport.class.getName());
  }

  /** Without {@link TcpUserTimeout}, the connection would fail only after 30 s. */
  @Test
  @Timeout(20)
  void unacknowledgedConnectionTimesOut() throws Exception {
    assumeTrue(Epoll.isAvailable());
    try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket first = new Socket(full.getInetAddress(), full.getLocalPort());
        Socket second = new Socket(full.getInetAddress(), full.getLocalPort())) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(full.getLocalSocketAddress()).usePlaintext().build();
      try {
        awaitState(channel, ConnectivityState.CONNECTING);
        awaitState(channel, ConnectivityState.TRANSIENT_FAILURE);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static void awaitState(ManagedChannel channel, ConnectivityState expected)
      throws InterruptedException {
    for (ConnectivityState state = channel.getState(true);
        state != expected;
        state = channel.getState(true)) {
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      changed.await(1, TimeUnit.MINUTES);
    }
  }
}
