package io.tidemark.spring;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/**
 * Records what Spring Boot binds to each mutable {@code ConfigurationProperties} bean, so that a
 * refresh needs no rules of its own for precedence, relaxed names and conversion. Thread-safe.
 */
final class BindingRecorder implements BeanPostProcessor, PriorityOrdered {
  /**
   * The result of binding a bean.
   *
   * @param bean the instance, without any proxy
   * @param root what was bound to the bean's prefix
   * @param placeholders each text with a placeholder, and what it resolved to
   */
  record Binding(Object bean, BoundValue root, Map<String, String> placeholders) {}

  // The binder passes neither the bean's name to a handler, nor a handler's result to its caller.
  private static final ThreadLocal<Binding> FINISHED = new ThreadLocal<>();
  private static final ThreadLocal<BoundValue> PREVIOUS = new ThreadLocal<>();

  /** The last valid binding, by bean name. */
  final Map<String, Binding> bindings = new ConcurrentHashMap<>();

  private final PlaceholdersResolver resolver;

  BindingRecorder(Environment environment) {
    resolver =
        new PropertySourcesPlaceholdersResolver(environment) {
          @Override
          protected @Nullable String resolvePlaceholder(String name) {
            // Another random value is not a change.
            return name.matches("random\\.(value|uuid|(int|long)(\\W.*)?)")
                ? name
                : super.resolvePlaceholder(name);
          }
        };
  }

  /** Runs directly after the post-processor that binds. */
  @Override
  public int getOrder() {
    return new ConfigurationPropertiesBindingPostProcessor().getOrder() + 1;
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public Object postProcessBeforeInitialization(Object bean, String name) {
    Binding binding = FINISHED.get();
    FINISHED.remove();
    if (binding != null && binding.bean() == bean) {
      bindings.put(name, binding);
    }
    return bean;
  }

  BindHandler wrap(BindHandler parent) {
    return new RecordingHandler(parent);
  }

  /** Records the binding of another instance of a bean, which gets the same random values. */
  Binding record(Binding previous, Runnable bind) {
    PREVIOUS.set(previous.root());
    try {
      bind.run();
      return Objects.requireNonNull(FINISHED.get());
    } finally {
      PREVIOUS.remove();
      FINISHED.remove();
    }
  }

  String resolve(String text) {
    try {
      return String.valueOf(resolver.resolvePlaceholders(text));
    } catch (IllegalArgumentException circular) {
      return text; // The binder reports or ignores the error.
    }
  }

  /**
   * Since Spring Boot 3.5, a binder remembers that a prefix had no properties, and then skips a
   * bean without a default constructor. It has no method to clear that cache.
   */
  private static void clearCache(Binder binder) {
    Field field = ReflectionUtils.findField(Binder.class, "cache");
    if (field != null
        && field.trySetAccessible()
        && ReflectionUtils.getField(field, binder) instanceof Map<?, ?> cache) {
      cache.clear();
    }
  }

  private record Frame(BoundValue current, @Nullable BoundValue previous) {}

  private final class RecordingHandler extends AbstractBindHandler {
    private final Deque<Frame> stack = new ArrayDeque<>();
    private final Map<String, String> placeholders = new HashMap<>();

    RecordingHandler(BindHandler parent) {
      super(parent);
    }

    @Override
    public <T> @Nullable Bindable<T> onStart(
        ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
      Frame parent = stack.peek();
      BoundValue previous = parent == null ? PREVIOUS.get() : parent.previous();
      if (parent == null) {
        PREVIOUS.remove();
        if (previous != null) {
          clearCache(context.getBinder());
        }
      } else if (previous != null) {
        previous = previous.children.get(previous.keyOf(name));
      }
      stack.push(new Frame(new BoundValue(name, target), previous));
      return super.onStart(name, target, context);
    }

    @Override
    public @Nullable Object onSuccess(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
      BoundValue current = stack.element().current();
      BoundValue previous = stack.element().previous();
      current.text = textOf(name, context);
      Object value = super.onSuccess(name, target, context, result);
      // The binder requires the instance's own collection if the property has no setter.
      boolean merged = current.hasGetter && (value instanceof Collection || value instanceof Map);
      return previous != null && current.text != null && current.hasSameTexts(previous) && !merged
          ? previous.value
          : value;
    }

    @Override
    public void onFinish(
        ConfigurationPropertyName name,
        Bindable<?> target,
        BindContext context,
        @Nullable Object result)
        throws Exception {
      super.onFinish(name, target, context, result);
      pop(target, context, result);
    }

    @Override
    public @Nullable Object onFailure(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
        throws Exception {
      try {
        return super.onFailure(name, target, context, error);
      } finally {
        pop(target, context, null);
      }
    }

    private void pop(Bindable<?> target, BindContext context, @Nullable Object result) {
      BoundValue current = stack.pop().current();
      current.value = result;
      if (result == null) {
        // The placeholders of an empty or ignored value may resolve to a valid one later.
        current.text = textOf(current.name, context);
      }
      Frame parent = stack.peek();
      if (parent != null && result != null) {
        parent.current().children.put(parent.current().keyOf(current.name), current);
      } else if (parent == null && target.getValue() != null) {
        FINISHED.set(new Binding(target.getValue().get(), current, placeholders));
      }
    }

    private @Nullable String textOf(ConfigurationPropertyName name, BindContext context) {
      ConfigurationProperty property = context.getConfigurationProperty();
      if (property == null || !property.getName().equals(name)) {
        return null;
      }
      String text = String.valueOf(property.getValue());
      return text.contains("${")
          ? placeholders.computeIfAbsent(text, BindingRecorder.this::resolve)
          : text;
    }
  }
}
