package io.tidemark.testkit.network;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests one connection from member 0 to member 1. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RelayNetworkTest {
  private final RelayNetwork network = new RelayNetwork("test", 2);
  private Socket dialer;
  private Socket listener;

  @BeforeEach
  void connect() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket server = new ServerSocket(0, 1, loopback)) {
      network.attach(1, server.getLocalPort(), server.getLocalPort());
      dialer = new Socket(loopback, network.linkPort(0, 1));
      listener = server.accept();
    }
    assertDelivered(dialer, listener);
  }

  @AfterEach
  void close() throws IOException {
    dialer.close();
    listener.close();
    network.close();
  }

  private static void assertDelivered(Socket from, Socket to) throws IOException {
    from.getOutputStream().write(7);
    assertEquals(7, to.getInputStream().read());
  }

  /** Returns a semaphore that gains a permit whenever the relay reads from the dialer. */
  private Semaphore reads() {
    Semaphore reads = new Semaphore(0);
    network.delay(
        0,
        1,
        () -> {
          reads.release();
          return Duration.ZERO;
        });
    return reads;
  }

  @Test
  void partitionHoldsBackDataAndTheCloseUntilItHeals() throws Exception {
    Semaphore reads = reads();
    network.cutOneWay(0, 1);
    dialer.getOutputStream().write(1);
    reads.acquire();
    assertDelivered(listener, dialer);
    dialer.close();
    reads.acquire();
    assertEquals(0, listener.getInputStream().available());
    network.heal();
    assertArrayEquals(new byte[] {1}, listener.getInputStream().readAllBytes());
  }

  @Test
  void resetDiscardsTheDataThatWasHeldBack() throws Exception {
    Semaphore reads = reads();
    network.blockConnections(0, 1);
    dialer.getOutputStream().write(1);
    reads.acquire();
    network.resetConnections();
    network.heal();
    assertThrows(SocketException.class, () -> listener.getInputStream().read());
    assertThrows(SocketException.class, () -> dialer.getInputStream().read());
  }

  @Test
  void delayAppliesToOneDirection() throws Exception {
    Duration delay = Duration.ofMillis(20);
    network.delay(1, 0, () -> delay);
    assertDelivered(dialer, listener);
    assertEquals(0, network.affectedChunks());
    long start = System.nanoTime();
    assertDelivered(listener, dialer);
    assertTrue(System.nanoTime() - start >= delay.toNanos());
    assertEquals(1, network.affectedChunks());
  }

  @Test
  void randomDelaysPreserveTheOrderOfMoreDataThanTheRelayHolds() throws Exception {
    Random random = new Random(1);
    byte[] data = new byte[8 << 20];
    random.nextBytes(data);
    network.delay(0, 1, () -> Duration.ofMillis(random.nextInt(3) * 10));
    FutureTask<byte[]> received = new FutureTask<>(listener.getInputStream()::readAllBytes);
    new Thread(received).start();
    dialer.getOutputStream().write(data);
    dialer.close();
    assertArrayEquals(data, received.get());
  }
}
