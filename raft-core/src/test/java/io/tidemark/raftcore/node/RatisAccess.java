package io.tidemark.raftcore.node;

import io.tidemark.raftcore.ratis.RatisNode;

/** Gives the tests of this module's other packages what a {@link ReplicatedLog} hides. */
public final class RatisAccess {
  private RatisAccess() {}

  public static RatisNode node(ReplicatedLog log) {
    return log.node();
  }
}
