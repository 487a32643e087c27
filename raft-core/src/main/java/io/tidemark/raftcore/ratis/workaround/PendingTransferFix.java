package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftServer;

/**
 * A transfer of leadership that failed before it had begun, as to a member that has just died.
 *
 * <p>Ratis keeps it as pending until somebody is elected, and refuses every write until then, which
 * may be for ever.
 */
public final class PendingTransferFix {
  private static final RatisReflection ON_LEADER_ELECTED =
      RatisReflection.method("server.impl.RaftServerImpl", "onGroupLeaderElected");

  private PendingTransferFix() {}

  /**
   * Has Ratis forget it. That is all that Ratis does when it hears of an election. Does nothing if
   * no transfer is pending; should another one be, nobody waits for it any longer.
   */
  public static void clearPendingTransfer(RaftServer.Division division) {
    ON_LEADER_ELECTED.invoke(division);
  }
}
