package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import java.util.Set;

/** A fault of a single member. */
abstract class MemberFault implements Fault {
  final ProcessCluster cluster;
  final int target;
  private final boolean forcesElection;

  MemberFault(ProcessCluster cluster, int target, boolean forcesElection) {
    this.cluster = cluster;
    this.target = target;
    this.forcesElection = forcesElection;
  }

  @Override
  public final Set<Integer> targets() {
    return Set.of(target);
  }

  @Override
  public final boolean forcesElection() {
    return forcesElection;
  }

  /** Starts the member again. */
  @Override
  public void heal() {
    cluster.member(target).start();
  }
}
