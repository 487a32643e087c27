package io.tidemark.tools.process;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Allocates loopback ports that stay free while their member is down. Thread-safe.
 *
 * <p>The ports lie below the kernel's ephemeral range, so no outgoing connection takes one. Each
 * JVM allocates from its own range of 500 ports (a slice), which it reserves by listening on the
 * first port until it exits, so test JVMs can run in parallel.
 */
public final class PortAllocator {
  // This range avoids the ports that the documentation and scripts/cluster use (12379, 22379).
  private static final int FIRST_PORT = 13_000;
  private static final int END_PORT = 20_000;
  private static final int SLICE_SIZE = 500;

  private static final ServerSocket RESERVATION = reserveSlice();

  /** Offset within this JVM's port range where the next free-port search starts. */
  @GuardedBy("PortAllocator.class")
  private static int next = 1;

  private PortAllocator() {}

  /** Returns a port that is not in use and that this JVM has not allocated recently. */
  public static int allocate() {
    return allocateBlock(1);
  }

  /** Returns {@code count} distinct free ports. */
  public static List<Integer> allocate(int count) {
    return Stream.generate(PortAllocator::allocate).limit(count).toList();
  }

  /** Allocates {@code count} consecutive free ports and returns the first. */
  public static synchronized int allocateBlock(int count) {
    int slice = RESERVATION.getLocalPort();
    for (int tried = 0; tried < SLICE_SIZE; tried++) {
      if (next + count > SLICE_SIZE) {
        next = 1;
      }
      int base = slice + next;
      if (IntStream.range(base, base + count).allMatch(PortAllocator::isFree)) {
        next += count;
        return base;
      }
      next++;
    }
    throw new IllegalStateException(
        "no " + count + " adjacent free ports from " + slice + " to " + (slice + SLICE_SIZE - 1));
  }

  private static ServerSocket reserveSlice() {
    for (int port = FIRST_PORT; port < END_PORT; port += SLICE_SIZE) {
      try {
        return listen(port);
      } catch (IOException e) {
        // Another JVM has reserved this port range; try the next one.
      }
    }
    throw new IllegalStateException(
        "all port slices from "
            + FIRST_PORT
            + " to "
            + END_PORT
            + " are reserved; run fewer test JVMs");
  }

  private static boolean isFree(int port) {
    try (ServerSocket probe = listen(port)) {
      return probe.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
