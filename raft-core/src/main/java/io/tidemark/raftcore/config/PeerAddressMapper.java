package io.tidemark.raftcore.config;

import io.tidemark.clusterconfig.types.HostPort;

/**
 * Maps the address in a peer URL to the address that a member actually connects to. Tests use it to
 * put proxies between members. Each member has its own mapper, so the two directions of a link can
 * be routed separately. Called on any thread; must not block.
 */
@FunctionalInterface
public interface PeerAddressMapper {
  /**
   * System property with a comma-separated list of {@code <host:port>=<host:port>} redirections. It
   * applies to all members in the process.
   */
  String PROPERTY = "tidemark.peer.routes";

  /** Returns the address to connect to for an advertised peer address. */
  HostPort map(HostPort advertised);

  /** Returns a mapper that reads {@link #PROPERTY} again for each connection attempt. */
  static PeerAddressMapper fromSystemProperty() {
    return advertised -> {
      for (String route : System.getProperty(PROPERTY, "").split(",", -1)) {
        int equals = route.indexOf('=');
        if (equals > 0 && parseHostPort(route.substring(0, equals)).equals(advertised)) {
          return parseHostPort(route.substring(equals + 1));
        }
      }
      return advertised;
    };
  }

  private static HostPort parseHostPort(String text) {
    String trimmed = text.trim();
    int colon = trimmed.lastIndexOf(':');
    return new HostPort(
        trimmed.substring(0, colon), Integer.parseInt(trimmed.substring(colon + 1)));
  }
}
