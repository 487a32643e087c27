package io.tidemark.server.transport;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The CORS and Host header policy of the HTTP endpoints, configured by {@code --cors} and {@code
 * --host-whitelist} as in etcd. An empty set, or one that contains {@code *}, allows everything.
 * See also etcd's {@code accessController}.
 *
 * @param origins the origins that may read responses
 * @param hosts the host names that plaintext HTTP requests may use; protects against DNS rebinding
 */
public record HttpAccessPolicy(Set<String> origins, Set<String> hosts) {
  private static final String ANY = "*";

  public HttpAccessPolicy {
    origins = Set.copyOf(origins);
    hosts = Set.copyOf(hosts);
  }

  /** Returns a policy without restrictions, for listeners that do not serve the client API. */
  public static HttpAccessPolicy allowAll() {
    return new HttpAccessPolicy(Set.of(), Set.of());
  }

  /**
   * Returns the {@code Access-Control-Allow-Origin} value for an origin, or null if the origin is
   * not allowed.
   */
  @Nullable String allowedOrigin(@Nullable String origin) {
    if (origins.isEmpty() || origins.contains(ANY)) {
      return ANY;
    }
    return origin != null && origins.contains(origin) ? origin : null;
  }

  /**
   * Returns false for a WebSocket upgrade from a disallowed origin. Browsers do not apply CORS to
   * WebSockets, so the server must check the origin (RFC 6455, section 10.2).
   *
   * @param headers the request headers, with lower-case names
   */
  boolean isUpgradeAllowed(Map<String, String> headers) {
    String origin = headers.get("origin");
    return origin == null
        || !headers.containsKey("sec-websocket-key")
        || allowedOrigin(origin) != null
        || origin.endsWith("://" + headers.get("host"));
  }

  /** Returns whether a plaintext request with this Host header is allowed. The port is ignored. */
  boolean isHostAllowed(@Nullable String host) {
    return hosts.isEmpty() || hosts.contains(ANY) || hosts.contains(hostName(host));
  }

  /**
   * Returns the host name in a Host header, without the port and without the brackets of an IPv6
   * address.
   */
  static String hostName(@Nullable String host) {
    if (host == null) {
      return "";
    }
    int colon = host.lastIndexOf(':');
    if (host.startsWith("[")) {
      int end = host.indexOf(']');
      return end > 0 && colon == end + 1 ? host.substring(1, end) : host;
    }
    return colon >= 0 && host.indexOf(':') == colon ? host.substring(0, colon) : host;
  }
}
