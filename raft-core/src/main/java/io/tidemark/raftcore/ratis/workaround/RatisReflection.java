package io.tidemark.raftcore.ratis.workaround;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives reflective access to private methods and fields of Ratis. An instance represents one
 * method. The server checks the {@link RatisVersion} before it starts a member, so the methods and
 * fields exist. Thread-safe.
 */
final class RatisReflection {

  private final Method method;

  private RatisReflection(Method method) {
    this.method = method;
  }

  /**
   * Looks up a method.
   *
   * @param owner the name of the declaring class, relative to {@code org.apache.ratis}
   */
  static RatisReflection method(String owner, String name, Class<?>... parameters) {
    try {
      Method method =
          Class.forName("org.apache.ratis." + owner).getDeclaredMethod(name, parameters);
      method.setAccessible(true);
      return new RatisReflection(method);
    } catch (ReflectiveOperationException e) {
      throw versionMismatch(e);
    }
  }

  /**
   * Calls the only constructor of a class.
   *
   * @param type the name of the class, relative to {@code org.apache.ratis}
   */
  static Object construct(String type, @Nullable Object... arguments) {
    try {
      Constructor<?> only = Class.forName("org.apache.ratis." + type).getDeclaredConstructors()[0];
      only.setAccessible(true);
      return only.newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      throw versionMismatch(e);
    }
  }

  /** Invokes the method. Unchecked exceptions propagate unwrapped. */
  Object invoke(Object target, @Nullable Object... arguments) {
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

  /** Returns the value of a field of {@code target}. */
  static Object getField(Object target, String name) {
    return fieldGetter(target, name).get();
  }

  /** Returns a getter that looks up the field only once, for frequent reads. */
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

  /** Sets a field, which may be final. Throws if the JDK forbids it. */
  static void setField(Object target, String name, @Nullable Object value) {
    try {
      findField(target.getClass(), name).set(target, value);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(
          "failed to replace a final Ratis field; start the JVM with"
              + " --enable-final-field-mutation=ALL-UNNAMED",
          e);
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
    return new IllegalStateException(
        "unsupported Ratis version: an internal method or field is missing or inaccessible", cause);
  }
}
