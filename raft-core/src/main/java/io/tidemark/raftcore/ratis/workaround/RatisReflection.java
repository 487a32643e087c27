package io.tidemark.raftcore.ratis.workaround;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A method that Ratis or its gRPC keeps to itself, and the way to such fields. The version is
 * pinned; with another one, what is missing fails as an {@link IllegalStateException}. Thread-safe.
 */
public final class RatisReflection {
  private static final Logger LOG = LoggerFactory.getLogger(RatisReflection.class);

  private final Method method;

  private RatisReflection(Method method) {
    this.method = method;
  }

  /**
   * Looks a method up.
   *
   * @param owner the class that declares it, below {@code org.apache.ratis}
   */
  public static RatisReflection method(String owner, String name, Class<?>... parameters) {
    try {
      Method method =
          Class.forName("org.apache.ratis." + owner).getDeclaredMethod(name, parameters);
      method.setAccessible(true);
      return new RatisReflection(method);
    } catch (ReflectiveOperationException e) {
      throw versionMismatch(e);
    }
  }

  /** Calls it; what it throws unchecked comes out as it is. */
  public Object invoke(Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
    } catch (IllegalAccessException e) {
      throw versionMismatch(e);
    }
  }

  /** A field of the target. */
  public static Object getField(Object target, String name) {
    return fieldGetter(target, name).get();
  }

  /** The same, for who reads it often. */
  static Supplier<Object> fieldGetter(Object target, String name) {
    Field field = findField(target.getClass(), name);
    return () -> {
      try {
        return field.get(target);
      } catch (IllegalAccessException e) {
        throw versionMismatch(e);
      }
    };
  }

  /**
   * Sets such a field. A final one for speed alone: newer JDKs may protect it, and then it stays.
   */
  static void trySetField(Object target, String name, @Nullable Object value) {
    try {
      findField(target.getClass(), name).set(target, value);
    } catch (IllegalAccessException e) {
      LOG.atWarn()
          .addKeyValue("field", name)
          .setCause(e)
          .log("failed to replace a Ratis field; writes may be slower");
    }
  }

  /** The same, for what writes aren't safe without. */
  static void setField(Object target, String name, Object value) {
    try {
      findField(target.getClass(), name).set(target, value);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(
          "this JVM has to be started with --enable-final-field-mutation=ALL-UNNAMED", e);
    }
  }

  private static Field findField(Class<?> owner, String name) {
    try {
      Field field = owner.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      Class<?> superclass = owner.getSuperclass();
      if (superclass == null) {
        throw versionMismatch(e);
      }
      return findField(superclass, name);
    }
  }

  private static IllegalStateException versionMismatch(ReflectiveOperationException cause) {
    return new IllegalStateException("not the Ratis that this was built for", cause);
  }
}
