package io.tidemark.raftcore.testing;

import io.tidemark.raftcore.ratis.RatisNode;
import java.lang.reflect.Field;
import org.apache.ratis.server.RaftServer;
import org.junit.platform.commons.support.ReflectionSupport;

/** Reads private state, so that a test can force an order of events that is otherwise rare. */
public final class RatisInternals {
  private RatisInternals() {}

  public static RaftServer.Division division(RatisNode node) {
    return (RaftServer.Division) field(node, "division");
  }

  /** Returns the value of a field that the object's class declares or inherits. */
  public static Object field(Object target, String name) {
    for (Class<?> owner = target.getClass(); owner != null; owner = owner.getSuperclass()) {
      for (Field field : owner.getDeclaredFields()) {
        if (field.getName().equals(name)) {
          return ReflectionSupport.tryToReadFieldValue(field, target)
              .getOrThrow(IllegalStateException::new);
        }
      }
    }
    throw new AssertionError(target.getClass() + " has no field " + name);
  }
}
