package io.tidemark.tools.harness;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A registry of the clusters started by this JVM, so that a failing test can print their logs.
 * Thread-safe.
 */
public final class RunningClusters {
  private static final Set<ProcessCluster> RUNNING = ConcurrentHashMap.newKeySet();

  private RunningClusters() {}

  static void add(ProcessCluster cluster) {
    RUNNING.add(cluster);
  }

  static void remove(ProcessCluster cluster) {
    RUNNING.remove(cluster);
  }

  /** Returns the recent output of the members of all running clusters. */
  public static String logs() {
    return RUNNING.stream().map(ProcessCluster::logs).collect(Collectors.joining("\n"));
  }
}
