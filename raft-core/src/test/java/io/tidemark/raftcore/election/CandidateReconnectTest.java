package io.tidemark.raftcore.election;

import io.tidemark.raftcore.snapshot.ClusterSnapshotTest;
import io.tidemark.raftcore.testing.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who was away for long is found again soon after it is back. */
class CandidateReconnectTest {
  private static final Duration ELECTION = Duration.ofMillis(300);
  private static final int ATTEMPTS = 20;
  private static final long WITHIN_NANOS = TimeUnit.SECONDS.toNanos(5);

  @TempDir Path directory;

  /**
   * Twice in an election timeout, that is; our own calls alone come twice a second, and Ratis's
   * after ever longer pauses.
   */
  @Test
  @Timeout(60)
  void whoAsksForVotesKeepsTryingToConnect() throws Exception {
    CountDownLatch often = new CountDownLatch(1);
    try (TestCluster cluster = new TestCluster(directory, 3, ClusterSnapshotTest.SMALL, ELECTION);
        ServerSocket gone =
            new ServerSocket(
                cluster.founders().get(1).peerUrls().get(0).getPort(),
                ATTEMPTS,
                InetAddress.getLoopbackAddress())) {
      Thread hangingUp = new Thread(() -> hangUp(gone, often));
      hangingUp.start();
      cluster.start(0);
      often.await();
    }
  }

  private static void hangUp(ServerSocket server, CountDownLatch often) {
    Deque<Long> last = new ArrayDeque<>();
    try {
      while (true) {
        server.accept().close();
        long now = System.nanoTime();
        last.add(now);
        if (last.size() > ATTEMPTS && now - last.remove() < WITHIN_NANOS) {
          often.countDown();
        }
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }
}
