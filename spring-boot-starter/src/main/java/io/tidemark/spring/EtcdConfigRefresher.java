package io.tidemark.spring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.etcd.jetcd.Client;
import io.tidemark.jetcd.cache.ListWatchCache;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.PropertySource;

/**
 * Watches the imported prefixes while the application runs. After a change it updates the
 * environment, binds the affected beans again, and publishes an {@link EtcdConfigChangedEvent}.
 *
 * <p>It has its own clients, because the application may replace the {@code Client} bean with one
 * for another namespace or cluster. Thread-safe.
 */
final class EtcdConfigRefresher implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdConfigRefresher.class);

  private record Subscription(Client client, ListWatchCache cache) {}

  private final ConfigurableApplicationContext context;

  /** Serializes the refreshes of all prefixes, because they may bind the same bean. */
  private final Object refreshLock = new Object();

  @GuardedBy("this")
  private final List<Subscription> subscriptions = new ArrayList<>();

  EtcdConfigRefresher(ConfigurableApplicationContext context) {
    this.context = context;
  }

  @Override
  public synchronized void start() {
    for (PropertySource<?> candidate : context.getEnvironment().getPropertySources()) {
      if (candidate instanceof EtcdPropertySource source) {
        Client client = source.getSource().properties().clientBuilder().build();
        ListWatchCache cache = ListWatchCache.builder(client, source.getSource().prefix()).build();
        subscriptions.add(new Subscription(client, cache));
        cache.addListener(keys -> refresh(source, cache));
      }
    }
  }

  private void refresh(EtcdPropertySource source, ListWatchCache cache) {
    synchronized (refreshLock) {
      var snapshot = cache.snapshot();
      Set<String> names = source.update(snapshot.entries().values());
      if (!names.isEmpty()) {
        LOG.info(
            "properties {} of {} changed at revision {}",
            names,
            source.getName(),
            snapshot.revision());
        rebind(names);
        context.publishEvent(new EtcdConfigChangedEvent(names, snapshot.revision()));
      }
    }
  }

  private void rebind(Set<String> changed) {
    List<ConfigurationPropertyName> names =
        changed.stream().map(name -> ConfigurationPropertyName.adapt(name, '.')).toList();
    var binder = context.getBean(ConfigurationPropertiesBindingPostProcessor.class);
    for (ConfigurationPropertiesBean bean : ConfigurationPropertiesBean.getAll(context).values()) {
      ConfigurationPropertyName prefix =
          ConfigurationPropertyName.of(bean.getAnnotation().prefix());
      if (names.stream().anyMatch(prefix::isAncestorOf)) {
        try {
          // This leaves a bean with constructor binding, such as a record, unchanged.
          binder.postProcessBeforeInitialization(bean.getInstance(), bean.getName());
        } catch (BeansException e) {
          LOG.error(
              "cannot apply the changed properties to the bean {}; correct the value in etcd",
              bean.getName(),
              e);
        }
      }
    }
  }

  @Override
  public synchronized void stop() {
    for (Subscription subscription : subscriptions) {
      subscription.cache().close();
      subscription.client().close();
    }
    subscriptions.clear();
  }

  @Override
  public synchronized boolean isRunning() {
    return !subscriptions.isEmpty();
  }
}
