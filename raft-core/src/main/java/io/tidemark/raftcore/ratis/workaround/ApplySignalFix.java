package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftServer;

/**
 * Gives the thread that applies a signal that lasts.
 *
 * <p>With Ratis's own it sleeps for up to 100 ms beside committed entries when their signal comes
 * right before it goes to wait. On two busy cores one wait in thirty found such a signal.
 */
public final class ApplySignalFix {
  private static final RatisReflection GET_UPDATER =
      RatisReflection.method("server.impl.ServerState", "getStateMachineUpdater");

  private ApplySignalFix() {}

  /** After the division's start. */
  public static void install(RaftServer.Division division) {
    Object updater = GET_UPDATER.invoke(RatisReflection.getField(division, "state"));
    RatisReflection.trySetField(updater, "awaitForSignal", new StickySignal(updater.toString()));
  }
}
