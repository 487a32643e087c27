package io.tidemark.server.transport;

import io.tidemark.clusterconfig.tls.TlsConfig;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the client port behaves.
 *
 * @param member name that the threads carry
 * @param listenUrls http, https, unix or unixs, bound once per address: gRPC and pages, or gRPC
 *     alone if there are page URLs
 * @param httpUrls the same, for pages alone
 * @param tls key material for the https and unixs URLs; null when there is none of them
 * @param maxMessageBytes largest request message
 * @param maxConcurrentStreams open streams of one connection
 * @param keepalive pings in both directions
 * @param timeouts how long clients may take
 * @param limits what clients may make this member hold
 * @param accessPolicy whom the pages are served to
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

  /** The same on other URLs, with pages alone, for anybody. */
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

  /**
   * Pings in both directions.
   *
   * @param minClientPingInterval pings that come closer than this, less a tenth, end the connection
   * @param serverPingInterval pause before the server pings an idle connection
   * @param serverPingTimeout wait for the answer to such a ping
   */
  public record Keepalive(
      Duration minClientPingInterval, Duration serverPingInterval, Duration serverPingTimeout) {
    public static Keepalive defaults() {
      return new Keepalive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20));
    }

    /** Whether the server pings at all: a zero for either of its times switches that off. */
    boolean isServerPingEnabled() {
      return serverPingInterval.toMillis() > 0 && serverPingTimeout.toMillis() > 0;
    }
  }

  /**
   * How long clients may take.
   *
   * @param handshake limit for TLS handshake and first bytes together
   * @param request limit for one HTTP request, head and body, unless the body comes fast enough;
   *     what the answer takes doesn't count
   * @param idle how long HTTP/1.1 connections may stay without a request
   */
  public record Timeouts(Duration handshake, Duration request, Duration idle) {
    public static Timeouts defaults() {
      return new Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ofMinutes(5));
    }
  }
}
