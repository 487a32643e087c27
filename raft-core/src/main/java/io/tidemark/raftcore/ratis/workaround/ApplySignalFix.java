package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftServer;

/**
 * Fixes lost wake-ups of Ratis's apply thread.
 *
 * <p>Ratis drops a signal that arrives just before the apply thread starts to wait, so committed
 * entries can stay unapplied for up to 100 ms. This class replaces the thread's signal with a
 * {@link StickySignal}.
 */
public final class ApplySignalFix {
  private static final RatisReflection GET_STATE =
      RatisReflection.method("server.impl.RaftServerImpl", "getState");
  private static final RatisReflection GET_UPDATER =
      RatisReflection.method("server.impl.ServerState", "getStateMachineUpdater");

  private ApplySignalFix() {}

  /** Replaces the signal. Must be called after the division has started. */
  public static void install(RaftServer.Division division) {
    Object updater = GET_UPDATER.invoke(GET_STATE.invoke(division));
    RatisReflection.trySetField(updater, "awaitForSignal", new StickySignal(updater.toString()));
  }
}
