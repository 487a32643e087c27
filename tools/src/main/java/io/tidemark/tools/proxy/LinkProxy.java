package io.tidemark.tools.proxy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A TCP proxy for the connections that one member opens to another, with a {@link TrafficShaper}
 * per direction. While a direction is blocked, at most 64 chunks are buffered per connection; after
 * that the sender experiences backpressure, as on a stalled network.
 */
final class LinkProxy implements AutoCloseable {
  private static final int CHUNK_BYTES = 64 * 1024;
  private static final int MAX_QUEUED_CHUNKS = 64;

  /** The bytes of one socket read. An empty chunk marks the end of the stream. */
  private record Chunk(ByteString bytes, long readNanos) {}

  private final String name;
  private final ServerSocket listener;
  private final InetSocketAddress target;
  private final TrafficShaper forward = new TrafficShaper();
  private final TrafficShaper backward = new TrafficShaper();
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  LinkProxy(String name, int port, int targetPort) {
    this.name = name;
    this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort);
    try {
      this.listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException("failed to listen on proxy port " + port, e);
    }
    startThread("accept", this::acceptAll);
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Returns the shaper for traffic from the dialing member to the listening member. */
  TrafficShaper forward() {
    return forward;
  }

  /** Returns the shaper for traffic from the listening member back to the dialing member. */
  TrafficShaper backward() {
    return backward;
  }

  /** Unblocks both directions and removes any delay or loss. */
  void heal() {
    for (TrafficShaper shaper : new TrafficShaper[] {forward, backward}) {
      shaper.setDelay(Duration.ZERO);
      shaper.setLoss(0, Duration.ZERO, 0);
      shaper.setOpen(true);
    }
  }

  /** Closes all existing connections. New connections are still accepted. */
  void resetConnections() {
    sockets.forEach(LinkProxy::closeQuietly);
  }

  @Override
  public void close() {
    closed = true;
    closeQuietly(listener);
    forward.close();
    backward.close();
    resetConnections();
  }

  private void acceptAll() {
    while (!closed) {
      try {
        Socket downstream = listener.accept();
        startThread("connect", () -> connect(downstream));
      } catch (IOException e) {
        return;
      }
    }
  }

  private void connect(Socket downstream) {
    Socket upstream = new Socket();
    sockets.add(downstream);
    sockets.add(upstream);
    try {
      upstream.connect(target, 2_000);
      downstream.setTcpNoDelay(true);
      upstream.setTcpNoDelay(true);
      pump("out", downstream, upstream, forward);
      pump("back", upstream, downstream, backward);
    } catch (IOException e) {
      closeBoth(downstream, upstream);
    }
    if (closed) {
      closeBoth(downstream, upstream);
    }
  }

  private void pump(String direction, Socket from, Socket to, TrafficShaper shaper) {
    BlockingQueue<Chunk> queue = new ArrayBlockingQueue<>(MAX_QUEUED_CHUNKS);
    Thread writer = startThread(direction + "-write", () -> writeAll(queue, from, to, shaper));
    startThread(direction + "-read", () -> readAll(from, queue, writer));
  }

  private static void readAll(Socket from, BlockingQueue<Chunk> queue, Thread writer) {
    byte[] buffer = new byte[CHUNK_BYTES];
    try {
      try (InputStream in = from.getInputStream()) {
        for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
          queue.put(new Chunk(ByteString.copyFrom(buffer, 0, n), System.nanoTime()));
        }
      } catch (IOException e) {
        // Treat a read error as end of stream; the empty chunk below propagates it.
      }
      queue.put(new Chunk(ByteString.EMPTY, System.nanoTime()));
    } catch (InterruptedException e) {
      writer.interrupt();
    }
  }

  private void writeAll(BlockingQueue<Chunk> queue, Socket from, Socket to, TrafficShaper shaper) {
    try {
      OutputStream out = to.getOutputStream();
      for (Chunk chunk = queue.take(); !chunk.bytes().isEmpty(); chunk = queue.take()) {
        shaper.awaitDelivery(chunk.readNanos());
        chunk.bytes().writeTo(out);
      }
      shaper.awaitDelivery(System.nanoTime());
    } catch (IOException | InterruptedException e) {
      // Closing both sockets below also terminates the reader.
    } finally {
      closeBoth(from, to);
      queue.clear();
    }
  }

  private void closeBoth(Socket one, Socket other) {
    closeQuietly(one);
    closeQuietly(other);
    sockets.remove(one);
    sockets.remove(other);
  }

  private Thread startThread(String role, Runnable body) {
    Thread thread = new Thread(body, "it-proxy-" + name + "-" + role);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private static void closeQuietly(AutoCloseable resource) {
    try {
      resource.close();
    } catch (Exception alreadyClosed) {
      // Nothing is left to release.
    }
  }
}
