package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Restarts the members one at a time with SIGTERM, waiting for each to serve requests before
 * stopping the next.
 */
final class RollingRestartFault implements Fault {
  private static final Duration EXIT_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(20));

  private final ProcessCluster cluster;
  private final List<Integer> order;
  private final List<Integer> exitCodes = new ArrayList<>();

  RollingRestartFault(ProcessCluster cluster, Random random) {
    this.cluster = cluster;
    this.order = new ArrayList<>(cluster.all());
    Collections.shuffle(order, random);
  }

  @Override
  public void inject() {
    for (int member : order) {
      cluster.member(member).terminate();
      exitCodes.add(cluster.member(member).awaitExit(EXIT_TIMEOUT));
      cluster.restart(member);
    }
  }

  @Override
  public Set<Integer> targets() {
    return Set.copyOf(order);
  }

  @Override
  public boolean forcesElection() {
    return false;
  }

  @Override
  public String evidence() {
    return exitCodes.stream().allMatch(code -> code == 0) ? "exit codes " + exitCodes : "";
  }

  @Override
  public void heal() {
    // inject() has already restarted every member.
  }
}
