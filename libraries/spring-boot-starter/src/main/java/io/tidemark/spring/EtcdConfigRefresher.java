package io.tidemark.spring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.etcd.jetcd.Client;
import io.tidemark.jetcd.cache.ListWatchCache;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Watches the imported prefixes while the application runs. After a change it updates the
 * environment and the affected beans, and publishes an {@link EtcdConfigChangedEvent}.
 *
 * <p>It has its own client, because the application may replace the {@code Client} bean with one
 * for another namespace or cluster. Thread-safe.
 */
final class EtcdConfigRefresher implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdConfigRefresher.class);

  private final ConfigurableApplicationContext context;
  private final EtcdProperties properties;

  /**
   * Also the lock that serializes the refreshes of all prefixes, which may affect the same bean.
   */
  private final PropertiesBeanUpdater updater;

  @GuardedBy("this")
  private final List<ListWatchCache> caches = new ArrayList<>();

  @GuardedBy("this")
  private @Nullable Client client;

  EtcdConfigRefresher(ConfigurableApplicationContext context, EtcdProperties properties) {
    this.context = context;
    this.properties = properties;
    this.updater = new PropertiesBeanUpdater(context);
  }

  @Override
  public synchronized void start() {
    for (EtcdPropertySource source : EtcdPropertySource.allOf(context.getEnvironment())) {
      if (client == null) {
        client = properties.clientBuilder().build();
      }
      ListWatchCache cache = ListWatchCache.builder(client, source.resource().prefix()).build();
      caches.add(cache);
      AtomicReference<EtcdPropertySource> applied = new AtomicReference<>(source);
      cache.addListener(
          keys -> {
            EtcdPropertySource next = new EtcdPropertySource(source.resource(), cache.snapshot());
            refresh(next, next.difference(applied.getAndSet(next)));
          });
    }
  }

  private void refresh(EtcdPropertySource next, Set<String> names) {
    if (names.isEmpty()) {
      return;
    }
    synchronized (updater) {
      LOG.info(
          "properties {} of {} changed at revision {}", names, next.getName(), next.revision());
      updater.update(
          names, () -> context.getEnvironment().getPropertySources().replace(next.getName(), next));
      context.publishEvent(new EtcdConfigChangedEvent(names, next.revision()));
    }
  }

  @Override
  public synchronized void stop() {
    caches.forEach(ListWatchCache::close);
    caches.clear();
    if (client != null) {
      client.close();
      client = null;
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return client != null;
  }
}
