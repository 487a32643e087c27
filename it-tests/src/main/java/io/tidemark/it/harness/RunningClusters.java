package io.tidemark.it.harness;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The clusters that run in this JVM, so that a failing test can show their logs. Any thread. */
public final class RunningClusters {
  private static final Set<ProcessCluster> RUNNING = ConcurrentHashMap.newKeySet();

  private RunningClusters() {}

  static void add(ProcessCluster cluster) {
    RUNNING.add(cluster);
  }

  static void remove(ProcessCluster cluster) {
    RUNNING.remove(cluster);
  }

  /** The newest output of every member that runs. */
  public static String logs() {
    return RUNNING.stream().map(ProcessCluster::logs).collect(Collectors.joining("\n"));
  }
}
