package io.tidemark.spring;

import java.beans.PropertyDescriptor;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Applies changed properties to live {@code ConfigurationProperties} beans. Not thread-safe.
 *
 * <p>Binding a live bean would set values before validating them, modify collections that other
 * threads are reading, and keep deleted values. This class binds a new instance instead, and copies
 * only what differs from the previous such instance, so that other state of the bean survives.
 */
final class PropertiesBeanUpdater {
  private static final Logger LOG = LoggerFactory.getLogger(PropertiesBeanUpdater.class);

  private final ConfigurableApplicationContext context;

  /** By bean name, an instance that was bound from the last valid properties. */
  private final Map<String, Object> lastBound = new HashMap<>();

  PropertiesBeanUpdater(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /** Changes the environment, and then the beans whose prefix covers one of the changed names. */
  void update(Set<String> changed, Runnable changeEnvironment) {
    List<ConfigurationPropertyName> names =
        changed.stream().map(name -> ConfigurationPropertyName.adapt(name, '.')).toList();
    List<ConfigurationPropertiesBean> beans =
        ConfigurationPropertiesBean.getAll(context).values().stream()
            .filter(bean -> isAffected(bean, names) && canInstantiate(bean))
            .toList();
    for (ConfigurationPropertiesBean bean : beans) {
      logFailure(bean, () -> lastBound.computeIfAbsent(bean.getName(), name -> bindNew(bean)));
    }
    changeEnvironment.run();
    for (ConfigurationPropertiesBean bean : beans) {
      logFailure(
          bean,
          () -> {
            Object next = bindNew(bean);
            Object previous = lastBound.put(bean.getName(), next);
            copyChanges(previous == null ? bean.getInstance() : previous, next, bean.getInstance());
          });
    }
  }

  private static boolean isAffected(
      ConfigurationPropertiesBean bean, List<ConfigurationPropertyName> names) {
    ConfigurationPropertyName prefix = ConfigurationPropertyName.of(bean.getAnnotation().prefix());
    return names.stream().anyMatch(prefix::isAncestorOf);
  }

  private static void logFailure(ConfigurationPropertiesBean bean, Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      // The causes of a BindException quote the rejected value, which may be a secret.
      Throwable reason = e.getCause() instanceof BindException bind ? bind : e;
      LOG.error(
          "cannot refresh the bean {}; correct its keys: {}", bean.getName(), reason.toString());
    }
  }

  /** Excludes beans with constructor binding or injection, and those of a {@code Bean} method. */
  private boolean canInstantiate(ConfigurationPropertiesBean bean) {
    ConfigurableListableBeanFactory factory = context.getBeanFactory();
    return factory.containsBeanDefinition(bean.getName())
        && factory.getBeanDefinition(bean.getName()).getFactoryMethodName() == null
        && bean.asBindTarget().getBindMethod() != BindMethod.VALUE_OBJECT
        && Stream.of(typeOf(bean).getDeclaredConstructors())
            .anyMatch(c -> c.getParameterCount() == 0);
  }

  private static Class<?> typeOf(ConfigurationPropertiesBean bean) {
    return ClassUtils.getUserClass(bean.getInstance());
  }

  private Object bindNew(ConfigurationPropertiesBean bean) {
    Object instance = BeanUtils.instantiateClass(typeOf(bean));
    context
        .getBean(ConfigurationPropertiesBindingPostProcessor.class)
        .postProcessBeforeInitialization(instance, bean.getName());
    return instance;
  }

  private static void copyChanges(Object previous, Object next, Object live) {
    BeanWrapper before = new BeanWrapperImpl(previous);
    BeanWrapper after = new BeanWrapperImpl(next);
    BeanWrapper target = new BeanWrapperImpl(live);
    for (PropertyDescriptor property : after.getPropertyDescriptors()) {
      String name = property.getName();
      boolean writable = property.getWriteMethod() != null;
      // A getter with neither a setter nor a field computes its value.
      if (property.getReadMethod() == null
          || (!writable && ReflectionUtils.findField(next.getClass(), name) == null)) {
        continue;
      }
      Object old = before.getPropertyValue(name);
      Object value = after.getPropertyValue(name);
      if (Objects.deepEquals(old, value)) {
        continue;
      }
      if (writable) {
        target.setPropertyValue(name, value);
      } else {
        updateInPlace(old, value, target.getPropertyValue(name));
      }
    }
  }

  /** Updates a property without a setter, as Spring Boot's binder does. */
  @SuppressWarnings("unchecked") // all three values are of the same property
  private static void updateInPlace(
      @Nullable Object old, @Nullable Object value, @Nullable Object live) {
    if (live instanceof Map<?, ?> map && value instanceof Map<?, ?> entries) {
      ((Map<Object, Object>) map).putAll(entries);
      map.keySet().retainAll(entries.keySet());
    } else if (live instanceof Collection<?> collection && value instanceof Collection<?> items) {
      collection.clear();
      ((Collection<Object>) collection).addAll(items);
    } else if (old != null
        && value != null
        && live != null
        && !live.getClass().getName().startsWith("java.")) {
      copyChanges(old, value, live);
    }
  }
}
