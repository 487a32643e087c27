package io.tidemark.raftcore.ratis.election;

import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a candidate keeps dialing an unreachable peer without a growing backoff. */
@Tag("slow")
class CandidateReconnectTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);
  private static final int ATTEMPTS = 20;
  private static final long WITHIN_NANOS = TimeUnit.SECONDS.toNanos(5);

  @TempDir Path directory;

  /**
   * Requires four connection attempts per second. Tidemark's own peer RPCs account for only two,
   * and Ratis's would back off exponentially without the reconnector.
   */
  @Test
  @Timeout(60)
  void candidateKeepsReconnecting() throws Exception {
    CountDownLatch enoughAttempts = new CountDownLatch(1);
    try (ToyCluster cluster =
            new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, ELECTION_TIMEOUT);
        ServerSocket deadPeer =
            new ServerSocket(
                cluster.initialMembers().get(1).peerUrls().get(0).getPort(),
                ATTEMPTS,
                InetAddress.getLoopbackAddress())) {
      Thread acceptor = new Thread(() -> acceptAndClose(deadPeer, enoughAttempts));
      acceptor.start();
      cluster.start(0);
      enoughAttempts.await();
    }
  }

  private static void acceptAndClose(ServerSocket server, CountDownLatch enoughAttempts) {
    Deque<Long> last = new ArrayDeque<>();
    try {
      while (true) {
        server.accept().close();
        long now = System.nanoTime();
        last.add(now);
        if (last.size() > ATTEMPTS && now - last.remove() < WITHIN_NANOS) {
          enoughAttempts.countDown();
        }
      }
    } catch (IOException closed) {
      // The test has closed the socket.
    }
  }
}
