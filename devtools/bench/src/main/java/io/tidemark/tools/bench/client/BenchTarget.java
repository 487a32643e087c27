package io.tidemark.tools.bench.client;

import java.util.List;

/**
 * The endpoints under test and the client resources to use. Each client sends its requests to the
 * endpoints round-robin.
 *
 * @param connections connections per endpoint, shared by the clients
 * @param eventLoopThreads the number of Netty event loop threads
 */
public record BenchTarget(List<BenchEndpoint> endpoints, int connections, int eventLoopThreads) {
  public BenchTarget {
    endpoints = List.copyOf(endpoints);
    if (endpoints.isEmpty() || connections < 1 || eventLoopThreads < 1) {
      throw new IllegalArgumentException(
          "at least one endpoint, one connection and one event loop are required");
    }
  }

  /** Returns a target with two connections per endpoint and one event loop. */
  public static BenchTarget of(List<BenchEndpoint> endpoints) {
    return new BenchTarget(endpoints, 2, 1);
  }
}
