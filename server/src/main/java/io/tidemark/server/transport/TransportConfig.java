package io.tidemark.server.transport;

import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.server.flow.TransportLimits;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@link TransportServer}.
 *
 * @param member the member name, used in thread names
 * @param listenUrls http, https, unix or unixs URLs that serve gRPC and HTTP, or only gRPC if
 *     {@code httpUrls} is not empty; each address is bound once
 * @param httpUrls URLs that serve only HTTP
 * @param tls the key material for https and unixs URLs; null if there are none
 * @param maxMessageBytes the maximum size of a request message
 * @param maxConcurrentStreams the maximum number of open streams per connection
 * @param keepalive the HTTP/2 ping settings
 * @param timeouts the timeouts for slow or idle clients
 * @param limits the limits on connections and on the memory held for clients
 * @param accessPolicy the CORS and Host header policy
 */
public record TransportConfig(
    String member,
    List<URI> listenUrls,
    List<URI> httpUrls,
    @Nullable TlsConfig tls,
    int maxMessageBytes,
    int maxConcurrentStreams,
    Keepalive keepalive,
    Timeouts timeouts,
    TransportLimits limits,
    HttpAccessPolicy accessPolicy) {

  public TransportConfig {
    listenUrls = List.copyOf(listenUrls);
    httpUrls = List.copyOf(httpUrls);
    if (listenUrls.isEmpty() && httpUrls.isEmpty()) {
      throw new IllegalArgumentException("no URL to listen on");
    }
  }

  /**
   * Returns a copy for the metrics listeners: HTTP only, on the given URLs, with their own limits
   * and no CORS or Host restrictions.
   */
  public TransportConfig forMetricsUrls(List<URI> urls) {
    return new TransportConfig(
        member,
        List.of(),
        urls,
        tls,
        maxMessageBytes,
        maxConcurrentStreams,
        keepalive,
        timeouts,
        limits.forMetricsPort(),
        HttpAccessPolicy.allowAll());
  }

  /** Returns the settings for a plaintext port that only this process uses. */
  public TransportConfig forPrivateUrl(URI url) {
    return new TransportConfig(
        member,
        List.of(url),
        List.of(),
        null,
        maxMessageBytes,
        maxConcurrentStreams,
        keepalive,
        timeouts,
        limits.forMetricsPort(),
        accessPolicy);
  }

  /**
   * The HTTP/2 keepalive settings.
   *
   * @param minClientPingInterval the minimum interval between client pings; a client that pings
   *     more often, with a tolerance of 10%, is disconnected
   * @param serverPingInterval the idle time after which the server pings a connection
   * @param serverPingTimeout how long the server waits for the ping to be acknowledged
   */
  public record Keepalive(
      Duration minClientPingInterval, Duration serverPingInterval, Duration serverPingTimeout) {

    /** Returns whether the server sends pings. A zero interval or timeout disables them. */
    boolean isServerPingEnabled() {
      return serverPingInterval.toMillis() > 0 && serverPingTimeout.toMillis() > 0;
    }
  }

  /**
   * The timeouts for slow or idle clients.
   *
   * @param handshake the time allowed for the TLS handshake and protocol detection together
   * @param headers the time allowed for receiving the headers of an HTTP/1.1 request
   * @param idle how long an HTTP/1.1 connection may stay open without a request
   */
  public record Timeouts(Duration handshake, Duration headers, Duration idle) {
    public static Timeouts defaults() {
      return new Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ofMinutes(5));
    }
  }
}
