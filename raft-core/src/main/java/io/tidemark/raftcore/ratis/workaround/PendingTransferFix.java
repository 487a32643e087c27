package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftServer;

/**
 * Clears a failed leadership transfer from Ratis's state.
 *
 * <p>When a transfer fails immediately, for example because the transferee has just crashed, Ratis
 * keeps it pending until the next election and rejects all writes in the meantime. That election
 * may never happen. This class calls Ratis's leader-elected callback, whose only effect is to clear
 * the pending transfer.
 */
public final class PendingTransferFix {
  private static final RatisReflection ON_LEADER_ELECTED =
      RatisReflection.method("server.impl.RaftServerImpl", "onGroupLeaderElected");

  private PendingTransferFix() {}

  /**
   * Clears the pending transfer, if any. If a different transfer is pending, Ratis stops waiting
   * for that one too.
   */
  public static void clearPendingTransfer(RaftServer.Division division) {
    ON_LEADER_ELECTED.invoke(division);
  }
}
