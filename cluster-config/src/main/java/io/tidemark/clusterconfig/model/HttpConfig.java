package io.tidemark.clusterconfig.model;

import java.util.List;

/**
 * Settings of the HTTP endpoints.
 *
 * @param cors allowed CORS origins; {@code *} allows all
 * @param hostWhitelist Host headers accepted on connections without TLS; {@code *} allows all
 * @param gateway whether the gRPC JSON gateway is enabled
 * @param console whether the web console is served, provided that the gateway is enabled
 * @param extensiveMetrics whether gRPC latency histograms are exported
 * @param metricsNameUsers whether the metrics port shows each user, instead of their sum
 */
public record HttpConfig(
    List<String> cors,
    List<String> hostWhitelist,
    boolean gateway,
    boolean console,
    boolean extensiveMetrics,
    boolean metricsNameUsers) {
  public HttpConfig {
    cors = List.copyOf(cors);
    hostWhitelist = List.copyOf(hostWhitelist);
  }
}
