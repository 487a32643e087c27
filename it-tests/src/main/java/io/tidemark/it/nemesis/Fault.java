package io.tidemark.it.nemesis;

import java.util.Set;

/** One fault from its beginning to its end. One thread calls the methods in their order. */
interface Fault {
  /** Does it. */
  void inject();

  /** Whom it hits. */
  Set<Integer> targets();

  /** Whether those it hits can't lead meanwhile. */
  boolean forcesElection();

  /** What shows, before it is healed, that it took effect; empty if nothing does. */
  String evidence();

  /** Undoes it. Members need not be ready afterwards. */
  void heal();

  /**
   * Called when all members are ready again.
   *
   * @param evidence what showed before that it took effect
   * @return the proof, with what shows only now; empty if that doesn't
   */
  default String evidenceAfterRecovery(String evidence) {
    return evidence;
  }
}
