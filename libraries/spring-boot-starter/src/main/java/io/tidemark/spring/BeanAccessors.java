package io.tidemark.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The members of a JavaBean property. Like Spring Boot's binder, and unlike {@code java.beans},
 * this accepts package-private methods, {@code Boolean isX()} and a field's {@link Name}.
 */
record BeanAccessors(@Nullable Method getter, @Nullable Method setter, @Nullable Field field) {
  /** Finds the property with a name in dashed form. Its type selects among overloaded setters. */
  static BeanAccessors find(Class<?> owner, String name, Class<?> type) {
    List<Field> fields = new ArrayList<>();
    ReflectionUtils.doWithFields(owner, fields::add, field -> nameOf(field).equals(name));
    Field field = fields.stream().filter(Field::trySetAccessible).findFirst().orElse(null);
    String property = field == null ? name : DataObjectPropertyName.toDashedForm(field.getName());
    return new BeanAccessors(
        Stream.concat(methods(owner, "get", property, 0), methods(owner, "is", property, 0))
            .findFirst()
            .orElse(null),
        methods(owner, "set", property, 1)
            .filter(method -> method.getParameterTypes()[0].isAssignableFrom(type))
            .max(Comparator.comparing(method -> method.getParameterTypes()[0] == type))
            .orElse(null),
        field);
  }

  private static String nameOf(Field field) {
    Name name = field.getAnnotation(Name.class);
    return name == null ? DataObjectPropertyName.toDashedForm(field.getName()) : name.value();
  }

  private static Stream<Method> methods(Class<?> owner, String verb, String name, int parameters) {
    return Stream.of(ReflectionUtils.getAllDeclaredMethods(owner))
        .filter(m -> m.getParameterCount() == parameters && m.getName().startsWith(verb))
        .filter(m -> (m.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC)) == 0)
        .filter(
            m ->
                DataObjectPropertyName.toDashedForm(m.getName().substring(verb.length()))
                    .equals(name))
        .filter(Method::trySetAccessible);
  }

  /** Returns a value that the setter accepts, or the fallback if no getter or field has one. */
  @Nullable Object read(Object bean, @Nullable Object fallback) {
    boolean hasGetter = getter != null && fitsSetter(getter.getReturnType());
    if (setter != null && field != null && fitsSetter(field.getType())) {
      Object value = ReflectionUtils.getField(field, bean);
      // The getter of an unset property may throw, or compute a value from other properties.
      if (value == null || !hasGetter) {
        return value;
      }
    }
    return getter != null && hasGetter ? ReflectionUtils.invokeMethod(getter, bean) : fallback;
  }

  /**
   * Calls the setter, or clears the field if the setter rejects null, which a start never passes.
   */
  void write(Object bean, @Nullable Object value) {
    try {
      ReflectionUtils.invokeMethod(Objects.requireNonNull(setter), bean, new Object[] {value});
    } catch (RuntimeException e) {
      if (value != null || field == null) {
        throw e;
      }
      ReflectionUtils.setField(field, bean, null);
    }
  }

  private boolean fitsSetter(Class<?> type) {
    return setter == null || ClassUtils.isAssignable(setter.getParameterTypes()[0], type);
  }
}
