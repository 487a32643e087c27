package io.tidemark.spring;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Applies changed properties to live {@code ConfigurationProperties} beans. Not thread-safe.
 *
 * <p>Binding a live bean would set values before validating them, modify collections that other
 * threads are reading, and keep deleted values. This class has Spring Boot bind a new instance
 * instead, and {@link BeanPatcher} applies what differs from the last valid binding.
 */
final class PropertiesBeanUpdater {
  private static final Logger LOG = LoggerFactory.getLogger(PropertiesBeanUpdater.class);

  private final ConfigurableApplicationContext context;

  /** The beans whose last refresh failed. Any key may correct them, through a placeholder. */
  private final Set<String> failed = new HashSet<>();

  PropertiesBeanUpdater(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /** Changes the environment, and then the beans that depend on one of the changed names. */
  void update(Set<String> changed, Runnable changeEnvironment) {
    changeEnvironment.run();
    List<ConfigurationPropertyName> names =
        changed.stream().map(name -> ConfigurationPropertyName.adapt(name, '.')).toList();
    BindingRecorder recorder = context.getBeanFactory().getBean(BindingRecorder.class);
    for (String name : context.getBeanFactory().getSingletonNames()) {
      BindingRecorder.Binding live = recorder.bindings.get(name);
      if (live == null || !(failed.remove(name) || isAffected(recorder, live, names))) {
        continue;
      }
      try {
        refresh(recorder, name, live);
      } catch (RuntimeException e) {
        failed.add(name);
        // The causes of a BindException quote the rejected value, which may be a secret.
        Throwable reason = e.getCause() instanceof BindException bind ? bind : e;
        LOG.error("cannot refresh the bean {}; correct its keys: {}", name, reason.toString());
      }
    }
  }

  private static boolean isAffected(
      BindingRecorder recorder,
      BindingRecorder.Binding live,
      List<ConfigurationPropertyName> names) {
    ConfigurationPropertyName prefix = live.root().name;
    return names.stream().anyMatch(name -> prefix.equals(name) || prefix.isAncestorOf(name))
        || live.placeholders().entrySet().stream()
            .anyMatch(text -> !recorder.resolve(text.getKey()).equals(text.getValue()));
  }

  private void refresh(BindingRecorder recorder, String name, BindingRecorder.Binding live) {
    ConfigurableListableBeanFactory factory = context.getBeanFactory();
    RootBeanDefinition definition = (RootBeanDefinition) factory.getMergedBeanDefinition(name);
    if (live.bean() instanceof AutoCloseable && definition.getFactoryMethodName() != null) {
      // A second instance might leak if it stayed open, or else close what it shares with the
      // first.
      LOG.warn("the bean {} holds resources, so its changed keys apply at the next start", name);
      return;
    }
    Object fresh = new InstanceFactory(factory).create(name, definition, live.bean());
    BeanPostProcessor binder = factory.getBean(ConfigurationPropertiesBindingPostProcessor.class);
    BindingRecorder.Binding next =
        recorder.record(live, () -> binder.postProcessBeforeInitialization(fresh, name));
    BoundValue root = live.root();
    if (!root.hasSameTexts(next.root())) {
      BeanPatcher.patch(live, next);
      root = next.root();
    }
    recorder.bindings.put(
        name, new BindingRecorder.Binding(live.bean(), root, next.placeholders()));
  }

  /** Takes the steps of a bean's creation that precede binding, and so calls no init method. */
  @SuppressWarnings("serial")
  private static final class InstanceFactory extends DefaultListableBeanFactory {
    InstanceFactory(ConfigurableListableBeanFactory parent) {
      super(parent);
      copyConfigurationFrom(parent);
      addEmbeddedValueResolver(parent::resolveEmbeddedValue);
    }

    @SuppressWarnings("ReferenceEquality")
    Object create(String name, RootBeanDefinition definition, Object live) {
      RootBeanDefinition copy = definition.cloneBeanDefinition();
      BeanWrapper wrapper = createBeanInstance(name, copy, null);
      Object instance = wrapper.getWrappedInstance();
      if (instance == live) {
        return BeanUtils.instantiateClass(live.getClass());
      }
      populateBean(name, copy, wrapper);
      getBeanPostProcessors().stream()
          .takeWhile(next -> !(next instanceof ConfigurationPropertiesBindingPostProcessor))
          .forEach(next -> next.postProcessBeforeInitialization(instance, name));
      return instance;
    }
  }
}
