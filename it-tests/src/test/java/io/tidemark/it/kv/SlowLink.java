package io.tidemark.it.kv;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy for one connection, which limits its rate, delays it, and freezes it at an exact
 * byte. Its sockets have small buffers, so the senders notice soon. Thread-safe.
 */
final class SlowLink implements AutoCloseable {
  /**
   * How a link behaves.
   *
   * @param bytesPerSecond the rate of each direction
   * @param delayMillis the latency of each direction
   * @param freezeAt the bytes of both directions together after which the link stops
   */
  record Shape(long bytesPerSecond, int delayMillis, long freezeAt) {
    static final Shape FAST = new Shape(Long.MAX_VALUE, 0, Long.MAX_VALUE);
  }

  private static final int BUFFER_BYTES = 32 << 10;

  private final Shape shape;
  private final ServerSocket listener = new ServerSocket();
  private final Socket member = new Socket();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private long bytes;
  private boolean thawed;

  /** No bytes mean the end of the stream. */
  private record Segment(ByteString bytes, long dueNanos) {}

  SlowLink(int memberPort, Shape shape) throws IOException {
    this.shape = shape;
    listener.setReceiveBufferSize(BUFFER_BYTES);
    listener.bind(new InetSocketAddress("127.0.0.1", 0));
    member.setReceiveBufferSize(BUFFER_BYTES);
    start(() -> {
      // A client that reconnects is refused, so a lost connection cannot go unnoticed.
      try (Socket client = listener.accept()) {
        listener.close();
        member.connect(new InetSocketAddress("127.0.0.1", memberPort));
        start(() -> relay(client, member));
        return relay(member, client);
      }
    });
  }

  int port() {
    return listener.getLocalPort();
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized boolean isFrozen() {
    return !thawed && bytes == shape.freezeAt;
  }

  synchronized void thaw() {
    thawed = true;
    notifyAll();
  }

  /** Waits while the link is frozen, and returns how many of the bytes may pass. */
  private synchronized int pass(int wanted) throws InterruptedException {
    while (isFrozen()) {
      wait();
    }
    int passed = thawed ? wanted : (int) Math.min(wanted, shape.freezeAt - bytes);
    bytes += passed;
    return passed;
  }

  private boolean relay(Socket from, Socket to) throws Exception {
    to.setTcpNoDelay(true);
    BlockingQueue<Segment> inFlight = new LinkedBlockingQueue<>();
    Future<?> delivery = threads.submit(() -> deliver(inFlight, to));
    try {
      InputStream in = from.getInputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
        for (int offset = 0; offset < read; ) {
          int end = offset + pass(read - offset);
          long due = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(shape.delayMillis);
          inFlight.add(new Segment(ByteString.copyFrom(buffer, offset, end - offset), due));
          offset = end;
        }
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(read) / shape.bytesPerSecond);
      }
    } finally {
      inFlight.add(new Segment(ByteString.EMPTY, 0));
      delivery.get();
    }
    return true;
  }

  private static boolean deliver(BlockingQueue<Segment> inFlight, Socket to) throws Exception {
    for (Segment next = inFlight.take(); !next.bytes.isEmpty(); next = inFlight.take()) {
      LockSupport.parkNanos(next.dueNanos - System.nanoTime());
      next.bytes.writeTo(to.getOutputStream());
    }
    to.shutdownOutput();
    return true;
  }

  /** A failure closes the client's socket, and the client reports that. */
  private void start(Callable<?> task) {
    var unused = threads.submit(task);
  }

  @Override
  public void close() throws IOException {
    threads.shutdownNow();
    listener.close();
    member.close();
  }
}
