package io.tidemark.server.transport;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which pages of other sites may read answers, and under which names plain HTTP is served (against
 * DNS rebinding). {@code *} and an empty set stand for anything. As etcd's {@code --cors} and
 * {@code --host-whitelist}.
 */
public record HttpAccessPolicy(Set<String> origins, Set<String> hosts) {
  private static final String ANY = "*";

  public HttpAccessPolicy {
    origins = Set.copyOf(origins);
    hosts = Set.copyOf(hosts);
  }

  public static HttpAccessPolicy of(List<String> origins, List<String> hosts) {
    return new HttpAccessPolicy(Set.copyOf(origins), Set.copyOf(hosts));
  }

  /** For addresses that aren't for clients. */
  public static HttpAccessPolicy allowAll() {
    return new HttpAccessPolicy(Set.of(), Set.of());
  }

  /** What a page of that origin is told; null if it may not read the answer. */
  @Nullable String allowedOrigin(@Nullable String origin) {
    if (origins.isEmpty() || origins.contains(ANY)) {
      return ANY;
    }
    return origin != null && origins.contains(origin) ? origin : null;
  }

  /**
   * Browsers do not apply CORS to a WebSocket, so the server checks the origin of an upgrade
   * request (RFC 6455, section 10.2). The names in {@code headers} are in lower case.
   */
  boolean isUpgradeAllowed(Map<String, String> headers) {
    String origin = headers.get("origin");
    return origin == null
        || !headers.containsKey("sec-websocket-key")
        || allowedOrigin(origin) != null
        || origin.endsWith("://" + headers.get("host"));
  }

  /** Whether plain HTTP is served under the name in that Host header, port or not. */
  boolean isHostAllowed(@Nullable String host) {
    return hosts.isEmpty() || hosts.contains(ANY) || hosts.contains(hostName(host));
  }

  /** The name in a Host header without its port, and without the brackets of an IPv6 address. */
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
