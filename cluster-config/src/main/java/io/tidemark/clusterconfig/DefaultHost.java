package io.tidemark.clusterconfig;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/**
 * Finds the address to advertise for a listener on 0.0.0.0, like etcd's {@code
 * netutil.GetDefaultHost}. Thread-safe.
 */
final class DefaultHost {
  /**
   * Addresses reserved for documentation (RFC 5737, RFC 3849), which only a default route matches.
   */
  private static final List<String> REMOTE_ADDRESSES = List.of("203.0.113.1", "2001:db8::1");

  private static final int DISCARD_PORT = 9;

  private DefaultHost() {}

  /**
   * Returns the source address of the default route, formatted as a URL host. Prefers IPv4; empty
   * if there is no default route.
   */
  static Optional<String> find() {
    return REMOTE_ADDRESSES.stream()
        .flatMap(remote -> sourceAddress(remote).stream())
        .map(InetAddress::getHostAddress)
        .map(host -> host.contains(":") ? "[" + host + "]" : host)
        .findFirst();
  }

  /** Connects a UDP socket, which makes the kernel select a route without sending a packet. */
  private static Optional<InetAddress> sourceAddress(String remote) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(remote, DISCARD_PORT));
      return Optional.of(socket.getLocalAddress()).filter(local -> !local.isAnyLocalAddress());
    } catch (IOException | UnsupportedOperationException e) {
      return Optional.empty();
    }
  }
}
