package io.tidemark.tools.hooks;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.raftcore.config.PeerAddressMapper;

/**
 * Redirects connections to peers as the system property {@code tidemark.peer.routes} says: a
 * comma-separated list of {@code HOST:PORT=HOST:PORT}.
 */
public final class PeerRoutes implements PeerAddressMapper {
  @Override
  public HostPort map(HostPort advertised) {
    for (String route : System.getProperty("tidemark.peer.routes", "").split(",", -1)) {
      int equals = route.indexOf('=');
      if (equals > 0 && parse(route.substring(0, equals)).equals(advertised)) {
        return parse(route.substring(equals + 1));
      }
    }
    return advertised;
  }

  private static HostPort parse(String text) {
    String trimmed = text.trim();
    int colon = trimmed.lastIndexOf(':');
    return new HostPort(
        trimmed.substring(0, colon), Integer.parseInt(trimmed.substring(colon + 1)));
  }
}
