package io.tidemark.raftcore.ratis;

import org.apache.ratis.server.RaftServer;

/**
 * Gives the thread that applies a signal that lasts.
 *
 * <p>With Ratis's own it sleeps for up to 100 ms beside committed entries when their signal comes
 * right before it goes to wait. On two busy cores one wait in thirty found such a signal.
 */
final class ApplySignal {
  private static final Unexported UPDATER =
      Unexported.method("server.impl.ServerState", "getStateMachineUpdater");

  private ApplySignal() {}

  /** After the division's start. */
  static void mend(RaftServer.Division division) {
    Object updater = UPDATER.call(Unexported.read(division, "state"));
    Unexported.replace(updater, "awaitForSignal", new LastingSignal(updater.toString()));
  }
}
