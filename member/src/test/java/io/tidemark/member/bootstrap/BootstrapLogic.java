package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;

/** The decisions that {@link BootstrapSimulation} tests. */
interface BootstrapLogic {
  /** Returns whether a member accepts Raft messages from another one that addresses it by ID. */
  boolean accepts(SimulatedVolume sender, SimulatedVolume recipient);

  /** Lets a process with {@code --autopilot} and no identity act on the responses that it has. */
  void pollWithoutIdentity(BootstrapSimulation simulation, SimulatedProcess process);

  /** Lets a member act on the responses that it has. */
  default void check(BootstrapSimulation simulation, SimulatedProcess member) {}

  /** Lets a member act on a probe. */
  default void onCall(
      BootstrapSimulation simulation, SimulatedProcess member, DescribeClusterRequest request) {}
}
