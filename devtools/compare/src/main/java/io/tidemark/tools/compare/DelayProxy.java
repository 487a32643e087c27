package io.tidemark.tools.compare;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * Forwards the connections of a loopback port to another, and delays their bytes by half a round
 * trip in each direction. The relays of the test kit would distort a measurement: their timers have
 * a resolution of a millisecond, and their buffers limit the bandwidth. Thread-safe.
 */
final class DelayProxy implements AutoCloseable {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final int READ_BYTES = 256 << 10;
  private static final int MAX_DELAYED_BYTES = 32 << 20;

  /** The bytes of one read, or none at the end of the stream. */
  private record Chunk(ByteBuffer bytes, long dueNanos) {}

  private final ServerSocket listener;
  private final long delayNanos;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  DelayProxy(int port, int targetPort, Duration roundTrip) throws IOException {
    this.listener = new ServerSocket(port, 0, HOST);
    this.delayNanos = roundTrip.toNanos() / 2;
    repeat(() -> accept(targetPort));
  }

  private boolean accept(int targetPort) throws IOException {
    Socket client = listener.accept();
    try {
      Socket target = new Socket(HOST, targetPort);
      forward(client, target);
      forward(target, client);
    } catch (IOException targetIsDown) {
      client.close();
    }
    return true;
  }

  private void forward(Socket from, Socket to) throws IOException {
    to.setTcpNoDelay(true);
    BlockingQueue<Chunk> delayed = new LinkedBlockingQueue<>();
    Semaphore room = new Semaphore(MAX_DELAYED_BYTES);
    byte[] buffer = new byte[READ_BYTES];
    repeat(() -> {
      int length = read(from, buffer);
      room.acquire(length);
      ByteBuffer bytes = ByteBuffer.wrap(Arrays.copyOf(buffer, length));
      delayed.add(new Chunk(bytes, System.nanoTime() + delayNanos));
      return length > 0;
    });
    repeat(() -> {
      Chunk chunk = delayed.take();
      while (chunk.dueNanos() - System.nanoTime() > 0) {
        LockSupport.parkNanos(chunk.dueNanos() - System.nanoTime());
      }
      if (!chunk.bytes().hasRemaining()) {
        to.close();
        return false;
      }
      to.getOutputStream().write(chunk.bytes().array());
      room.release(chunk.bytes().remaining());
      return true;
    });
  }

  /** Returns the number of bytes read, which is 0 once the connection has ended in any way. */
  private static int read(Socket socket, byte[] buffer) {
    try {
      return Math.max(0, socket.getInputStream().read(buffer));
    } catch (IOException reset) {
      return 0;
    }
  }

  /** Repeats a step on a thread of its own, until it throws or returns false. */
  private void repeat(Callable<Boolean> step) {
    var unused =
        threads.submit(() -> {
          while (step.call()) {}
          return null;
        });
  }

  /** Stops listening. Open connections end when the processes at their ends do. */
  @Override
  public void close() throws IOException {
    listener.close();
    threads.shutdownNow();
  }
}
