package io.tidemark.it.reference;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;

/** Reads definitions that the other modules have no reason to make public. */
final class Reflection {
  private Reflection() {}

  /** Returns a class by its name below {@code io.tidemark}. */
  static Class<?> type(String name) throws ClassNotFoundException {
    return Class.forName("io.tidemark." + name);
  }

  /** Returns a field of an object, or a static field of a class. */
  static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = classOf(owner).getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  /** Calls a method of an object, or a static method of a class. It must not be overloaded. */
  static Object call(Object owner, String name, Object... arguments)
      throws ReflectiveOperationException {
    Method method =
        Arrays.stream(classOf(owner).getDeclaredMethods())
            .filter(candidate -> candidate.getName().equals(name))
            .findFirst()
            .orElseThrow(() -> new NoSuchMethodException(name));
    method.setAccessible(true);
    return method.invoke(owner, arguments);
  }

  private static Class<?> classOf(Object owner) {
    return owner instanceof Class<?> type ? type : owner.getClass();
  }
}
