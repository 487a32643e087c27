package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterRequest;

/** The decisions that {@link BootstrapSimulation} tests. */
interface BootstrapLogic {
  /** Returns whether a member accepts Raft messages from another one that addresses it by ID. */
  boolean accepts(SimulatedVolume sender, SimulatedVolume recipient);

  /** Lets a process that has just started act before it has asked any peer. */
  void onStart(BootstrapSimulation simulation, SimulatedProcess process);

  /** Lets a process that has not opened its directory act on the responses that it has. */
  void poll(BootstrapSimulation simulation, SimulatedProcess process);

  /**
   * Lets a member act on the responses that it has.
   *
   * @param complete whether every peer has responded or failed once
   */
  default void check(BootstrapSimulation simulation, SimulatedProcess member, boolean complete) {}

  /** Lets a member act on a probe. */
  default void onCall(
      BootstrapSimulation simulation, SimulatedProcess member, DescribeClusterRequest request) {}
}
