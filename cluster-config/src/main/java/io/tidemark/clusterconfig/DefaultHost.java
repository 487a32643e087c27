package io.tidemark.clusterconfig;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Finds the address that etcd advertises for a listener on 0.0.0.0. Any thread. */
final class DefaultHost {
  /** Reserved for documentation (RFC 5737, RFC 3849), so only a default route leads there. */
  private static final List<String> REMOTE_ADDRESSES = List.of("203.0.113.1", "2001:db8::1");

  private static final int DISCARD_PORT = 9;

  private DefaultHost() {}

  /** The source address of the default route as the host of a URL, IPv4 first; empty for none. */
  static Optional<String> find() {
    return REMOTE_ADDRESSES.stream()
        .flatMap(remote -> sourceAddress(remote).stream())
        .map(InetAddress::getHostAddress)
        .map(host -> host.contains(":") ? "[" + host + "]" : host)
        .findFirst();
  }

  /** Connecting a UDP socket selects a route and sends nothing. */
  private static Optional<InetAddress> sourceAddress(String remote) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(remote, DISCARD_PORT));
      return Optional.of(socket.getLocalAddress()).filter(local -> !local.isAnyLocalAddress());
    } catch (IOException | UnsupportedOperationException e) {
      return Optional.empty();
    }
  }
}
