package io.tidemark.raftcore.ratis.workaround;

import io.tidemark.raftcore.ratis.RatisNode;
import org.apache.ratis.server.RaftServer;

/** Reads private state, so that a test can force an order of events that is otherwise rare. */
public final class RatisInternals {
  private RatisInternals() {}

  public static RaftServer.Division division(RatisNode node) {
    return (RaftServer.Division) field(node, "division");
  }

  /** Returns the value of a field that the object's class declares or inherits. */
  public static Object field(Object target, String name) {
    return RatisReflection.getField(target, name);
  }
}
