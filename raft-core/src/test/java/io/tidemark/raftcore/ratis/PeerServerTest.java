package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Throwables;
import io.tidemark.raftcore.testing.ToyCluster;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a peer port that another process takes after the member's own check at startup. */
@Timeout(120)
@Tag("slow")
final class PeerServerTest {
  @TempDir Path directory;

  @Test
  void portInUseFailsTheStartWithoutExitingTheJvm() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 1);
        ServerSocket other = new ServerSocket()) {
      int port = cluster.initialMembers().get(0).peerUrls().get(0).getPort();
      other.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));

      RuntimeException failure = assertThrows(RuntimeException.class, () -> cluster.start(0));

      String cause = Throwables.getRootCause(failure).toString();
      assertTrue(cause.endsWith("Address already in use"), cause);
    }
  }
}
