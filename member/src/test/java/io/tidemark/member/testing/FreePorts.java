package io.tidemark.member.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Allocates loopback ports for tests. The ports are below the kernel's ephemeral range, so an
 * outgoing connection cannot take one before its member listens. Test JVMs run in parallel, so each
 * reserves a block by listening on its first port until the JVM exits; no other JVM can then take
 * the port of a stopped member. Thread-safe.
 */
public final class FreePorts {
  private static final int FIRST = 23_000;
  private static final int END = 25_000;
  private static final int BLOCK = 100;
  private static final ServerSocket RESERVATION = reserveBlock();

  private static int offset;

  private FreePorts() {}

  /** Returns the next unused port of this JVM's block, starting over at the end of the block. */
  public static synchronized int take() {
    for (int tried = 1; tried < BLOCK; tried++) {
      offset = offset % (BLOCK - 1) + 1;
      try (ServerSocket probe = listen(RESERVATION.getLocalPort() + offset)) {
        return probe.getLocalPort();
      } catch (IOException inUse) {
        continue;
      }
    }
    throw new IllegalStateException("all ports are in use in the block of " + RESERVATION);
  }

  private static ServerSocket reserveBlock() {
    for (int port = FIRST; port < END; port += BLOCK) {
      try {
        return listen(port);
      } catch (IOException reserved) {
        continue;
      }
    }
    throw new IllegalStateException(
        "all port blocks from " + FIRST + " to " + END + " are reserved; run fewer test JVMs");
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
