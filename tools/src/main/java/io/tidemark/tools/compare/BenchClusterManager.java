package io.tidemark.tools.compare;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Owns the clusters that this process starts. Stops them on close, or kills them from a shutdown
 * hook.
 */
final class BenchClusterManager implements AutoCloseable {
  private final List<BenchCluster> running = new CopyOnWriteArrayList<>();
  private final Thread shutdownHook =
      new Thread(() -> running.forEach(BenchCluster::kill), "tidemark-compare-cleanup");

  BenchClusterManager() {
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  BenchCluster start(
      SystemUnderTest system, Path directory, int basePort, BenchClusterConfig config) {
    BenchCluster cluster =
        BenchCluster.start(system, directory.resolve(system.name()), basePort, config);
    running.add(cluster);
    return cluster;
  }

  @Override
  public void close() {
    running.forEach(BenchCluster::close);
    running.clear();
  }
}
