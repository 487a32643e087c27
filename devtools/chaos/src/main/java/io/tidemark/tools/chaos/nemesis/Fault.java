package io.tidemark.tools.chaos.nemesis;

import java.util.Set;

/**
 * A fault that the nemesis injects and later heals. A single thread calls the methods in
 * declaration order.
 */
interface Fault {
  /** Injects the fault. */
  void inject();

  /** Returns the indexes of the affected members. */
  Set<Integer> targets();

  /**
   * Returns whether the targets cannot remain leader during the fault, so that the other members
   * must elect one.
   */
  boolean forcesElection();

  /**
   * Returns a description of an observation that proves that the fault took effect, or an empty
   * string if there is none. Called before {@link #heal}.
   */
  String evidence();

  /** Reverts the fault, without waiting for the members to recover. */
  void heal();

  /**
   * Extends the description of the fault's effect with what can be observed only after all members
   * have recovered.
   *
   * @param evidence the result of {@link #evidence}
   * @return the final evidence, or an empty string if an effect expected after recovery is missing
   */
  default String evidenceAfterRecovery(String evidence) {
    return evidence;
  }
}
