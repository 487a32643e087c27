package io.tidemark.ctl.bench.client;

import java.util.List;

/**
 * Where the calls go: every caller takes the endpoints in turn, one call each.
 *
 * @param connections connections per endpoint, shared by the callers
 * @param eventLoopThreads event loop threads of the client
 */
public record BenchTarget(List<BenchEndpoint> endpoints, int connections, int eventLoopThreads) {
  public BenchTarget {
    endpoints = List.copyOf(endpoints);
    if (endpoints.isEmpty() || connections < 1 || eventLoopThreads < 1) {
      throw new IllegalArgumentException("a target needs an endpoint, a connection and a loop");
    }
  }

  /** Two connections per endpoint, one event loop. */
  public static BenchTarget of(List<BenchEndpoint> endpoints) {
    return new BenchTarget(endpoints, 2, 1);
  }
}
