package io.tidemark.it.deploy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;

/** A TCP load balancer that connects each client to the first of its backends that listens. */
final class FailoverBalancer implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final List<Integer> backendPorts;

  FailoverBalancer(List<Integer> backendPorts) throws IOException {
    this.backendPorts = backendPorts;
    Thread.startVirtualThread(this::accept);
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private void serve(Socket client) {
    for (int port : backendPorts) {
      try (Socket backend = new Socket(InetAddress.getLoopbackAddress(), port)) {
        Thread.startVirtualThread(() -> copy(client, backend));
        copy(backend, client);
        return;
      } catch (IOException refused) {
        // Try the next backend.
      }
    }
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException closed) {
      // Closing both sockets tells the other side.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
