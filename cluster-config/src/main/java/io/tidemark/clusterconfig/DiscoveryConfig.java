package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.Redaction;
import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code --discovery-*} flags of etcd's v3 discovery. Immutable.
 *
 * @param token identifies the cluster in the discovery service; also used as the cluster token
 * @param endpoints client URLs of the discovery service; not empty
 * @param dialTimeout timeout for establishing a connection; zero for none
 * @param requestTimeout timeout of one request; positive
 * @param keepaliveTime idle time before an HTTP/2 ping; zero disables pings
 * @param keepaliveTimeout timeout for the ping acknowledgement; zero for gRPC's default
 * @param skipTlsVerify whether to accept any server certificate
 * @param certFile client certificate chain, PEM; null for none
 * @param keyFile private key of {@code certFile}; null if {@code certFile} is null
 * @param caFile CAs that verify the server certificate; null for the default trust store
 * @param user user name to authenticate with; empty for no authentication
 * @param password password of {@code user}
 */
public record DiscoveryConfig(
    String token,
    List<URI> endpoints,
    Duration dialTimeout,
    Duration requestTimeout,
    Duration keepaliveTime,
    Duration keepaliveTimeout,
    boolean skipTlsVerify,
    @Nullable Path certFile,
    @Nullable Path keyFile,
    @Nullable Path caFile,
    String user,
    String password) {
  public DiscoveryConfig {
    endpoints = List.copyOf(endpoints);
  }

  /**
   * Reads the discovery flags and records errors in {@code flags}. Returns null if {@code
   * --discovery-endpoints} is not set.
   */
  static @Nullable DiscoveryConfig read(FlagValues flags) {
    requireTogether(flags, "discovery-token", "discovery-endpoints");
    if (flags.string("discovery-endpoints").isEmpty()) {
      return null;
    }
    requireTogether(flags, "discovery-cert", "discovery-key");
    String user = flags.string("discovery-user");
    if (user.isEmpty() != flags.string("discovery-password").isEmpty()) {
      flags.addWarning("--discovery-user and --discovery-password are ignored unless both are set");
      user = "";
    }
    Duration requestTimeout = flags.duration("discovery-request-timeout");
    if (requestTimeout.isZero()) {
      flags.addInvalidValue("discovery-request-timeout", "must be positive");
    }
    boolean skipTlsVerify = flags.bool("discovery-insecure-skip-tls-verify");
    boolean tls =
        !flags.bool("discovery-insecure-transport")
            || skipTlsVerify
            || Stream.of("discovery-cert", "discovery-cacert")
                .anyMatch(flag -> !flags.string(flag).isEmpty());
    return new DiscoveryConfig(
        flags.string("discovery-token"),
        endpoints(flags, tls ? "https://" : "http://"),
        flags.duration("discovery-dial-timeout"),
        requestTimeout,
        flags.duration("discovery-keepalive-time"),
        flags.duration("discovery-keepalive-timeout"),
        skipTlsVerify,
        flags.path("discovery-cert"),
        flags.path("discovery-key"),
        flags.path("discovery-cacert"),
        user,
        flags.string("discovery-password"));
  }

  private static void requireTogether(FlagValues flags, String first, String second) {
    if (flags.string(first).isEmpty() != flags.string(second).isEmpty()) {
      flags.addError("both --" + first + " and --" + second + " must be set");
    }
  }

  /**
   * Parses the endpoints. As in etcd's client, the TLS flags select the scheme only for an endpoint
   * that has none.
   */
  private static List<URI> endpoints(FlagValues flags, String defaultScheme) {
    List<URI> endpoints = new ArrayList<>();
    for (String item : flags.string("discovery-endpoints").split(",", -1)) {
      String text = item.trim().replaceFirst("/$", "");
      List<URI> url =
          Urls.parse(text.contains("://") ? text : defaultScheme + text, new ArrayList<>());
      if (url.isEmpty()) {
        flags.addInvalidValue(
            "discovery-endpoints",
            "\""
                + Redaction.show(item, flags.string("discovery-endpoints"))
                + "\" is not HOST:PORT, http://HOST:PORT or https://HOST:PORT");
      }
      url.stream().map(Urls::withoutCredentials).forEach(endpoints::add);
    }
    return endpoints;
  }

  /** Omits the token and the password. */
  @Override
  public String toString() {
    return "DiscoveryConfig[endpoints=" + endpoints + ", user=" + user + "]";
  }
}
