package io.tidemark.tools.compare;

import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What the parts of a comparison share.
 *
 * @param directory the parent of the members' directories
 * @param compareload the path of the program that is built from {@code devtools/compareload}
 */
record Comparison(
    List<SystemUnderTest> systems,
    Path directory,
    BenchClusterConfig config,
    Schedule schedule,
    EtcdBenchmark benchmark,
    String compareload,
    Results results) {
  private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(30);

  private static final double WARM_COMPILER_SHARE = 0.03;

  /**
   * How often and how long a row is measured.
   *
   * @param pairs the number of runs of each system
   * @param duration the time of one run, unless the row does a fixed amount of work
   * @param jitWarmup the longest time for which Tidemark takes a load before it is measured
   */
  record Schedule(int pairs, Duration duration, Duration jitWarmup) {}

  /** Returns the systems in the order of their runs, which take turns. */
  List<SystemUnderTest> runs() {
    return inTurns(systems);
  }

  /** Repeats a list that has one element for each system, once for each pair of runs. */
  <T> List<T> inTurns(List<T> perSystem) {
    List<T> all = new ArrayList<>();
    for (int pair = 0; pair < schedule.pairs; pair++) {
      all.addAll(perSystem);
    }
    return all;
  }

  /**
   * Repeats a load until the members have all but stopped compiling. A fixed time would measure the
   * compiler on a slow machine. Runs the load at least once. Blocks.
   */
  void warmUp(BenchCluster cluster, Runnable load) {
    long end = System.nanoTime() + schedule.jitWarmup.toNanos();
    double share;
    do {
      double total = cluster.usage().cpuSeconds();
      double compiling = cluster.compilerSeconds();
      load.run();
      share = (cluster.compilerSeconds() - compiling) / (cluster.usage().cpuSeconds() - total);
    } while (share > WARM_COMPILER_SHARE && System.nanoTime() - end < 0);
  }

  /** Starts a cluster, and blocks until it is ready. */
  BenchCluster start(SystemUnderTest system, BenchClusterConfig cluster)
      throws IOException, InterruptedException {
    return BenchCluster.start(system, directory, cluster, List.of());
  }

  /** Runs {@code compareload}, and returns the fields of the line that it prints. Blocks. */
  List<String> load(SystemUnderTest system, String arguments) {
    ExternalCommand.Result run =
        ExternalCommand.of(compareload).withArgs(arguments.split(" ", -1)).run(LOAD_TIMEOUT);
    if (run.exitCode() != 0) {
      throw new BenchException(arguments + " failed on " + system.name() + ": " + run.describe());
    }
    return List.of(run.out().strip().split(" ", -1));
  }
}
