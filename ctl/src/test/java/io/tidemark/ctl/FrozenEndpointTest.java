package io.tidemark.ctl;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fails if an upgrade of gRPC ignores the experimental system properties that {@code main} sets.
 */
@Tag("slow")
final class FrozenEndpointTest {
  private static final int TIMEOUT_MILLIS = 30_000;

  /** Neither endpoint responds, so the order in which gRPC tries them does not matter. */
  @Test
  void nextEndpointIsTriedWhileTheFirstHoldsUpTheHandshake() throws IOException {
    try (ServerSocket first = listen();
        ServerSocket second = listen()) {
      Process ctl =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  CtlMain.class.getName(),
                  "--endpoints=127.0.0.1:%d,127.0.0.1:%d"
                      .formatted(first.getLocalPort(), second.getLocalPort()),
                  "--dial-timeout=10m",
                  "--command-timeout=10m",
                  "get",
                  "key")
              .start();
      try (Socket one = first.accept();
          Socket other = second.accept()) {
        assertTrue(one.getInputStream().read() >= 0 && other.getInputStream().read() >= 0);
      } finally {
        ctl.destroyForcibly().onExit().join();
      }
    }
  }

  private static ServerSocket listen() throws IOException {
    ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
    socket.setSoTimeout(TIMEOUT_MILLIS);
    return socket;
  }
}
