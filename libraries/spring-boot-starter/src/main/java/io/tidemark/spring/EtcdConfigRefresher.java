package io.tidemark.spring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.tidemark.jetcd.cache.ListWatchCache;
import io.tidemark.spring.EtcdPropertySource.Content;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Watches the imported prefixes while the application runs. After a change it updates the
 * environment, has Spring Cloud refresh the beans, and publishes an {@link EtcdConfigChangedEvent}.
 *
 * <p>The caches of the prefixes advance independently, so they only tell that something has
 * changed. The properties come from one read of all prefixes.
 *
 * <p>It has its own client, because the application may replace the {@code Client} bean with one
 * for another namespace or cluster. Thread-safe.
 */
final class EtcdConfigRefresher implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdConfigRefresher.class);

  /** Bounds how long a frozen member can hold a watch. */
  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(4);

  private final ConfigurableApplicationContext context;
  private final EtcdProperties properties;

  /** Keeps the threads from before and after a restart apart. */
  private final Object applyLock = new Object();

  /** What the environment has. Only the first start and the holder of the lock write it. */
  private volatile Map<EtcdConfigResource, Content> applied = Map.of();

  @GuardedBy("this")
  private @Nullable RefreshLoop loop;

  EtcdConfigRefresher(ConfigurableApplicationContext context, EtcdProperties properties) {
    this.context = context;
    this.properties = properties;
  }

  @Override
  public synchronized void start() {
    if (applied.isEmpty()) {
      applied =
          EtcdPropertySource.allOf(context.getEnvironment()).stream()
              .collect(Collectors.toMap(EtcdPropertySource::resource, EtcdPropertySource::content));
      EtcdPropertySource.replaceAll(context.getEnvironment(), applied);
    }
    if (loop == null && !applied.isEmpty()) {
      loop = new RefreshLoop();
      Thread thread = new Thread(loop, "etcd-config-refresh");
      thread.setDaemon(true);
      thread.start();
    }
  }

  private void apply(Map<EtcdConfigResource, Content> next) {
    Set<String> names = new HashSet<>();
    next.forEach((resource, content) -> names.addAll(changedNames(resource, content)));
    applied = next;
    if (!names.isEmpty()) {
      long revision = next.values().stream().mapToLong(Content::revision).max().orElseThrow();
      LOG.info("properties {} changed at revision {}", names, revision);
      EtcdPropertySource.switchAll(context.getEnvironment(), next);
      refreshBeans(Set.copyOf(names));
      context.publishEvent(new EtcdConfigChangedEvent(Set.copyOf(names), revision));
    }
  }

  /**
   * Takes the steps of Spring Cloud's {@code ContextRefresher} that follow the update of the
   * environment. That class would also load every import again.
   */
  private void refreshBeans(Set<String> names) {
    try {
      context.publishEvent(new EnvironmentChangeEvent(context, names));
    } catch (RuntimeException e) {
      LOG.error(
          "cannot refresh the beans; correct the keys, or use @RefreshScope for a bean that rejects changes while it runs: {}",
          describe(e));
    }
    context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::refreshAll);
    createRefreshScopeBeans();
  }

  /**
   * Creates the beans that the scope also creates when the application starts. An invalid value
   * would otherwise show only as the failure of their next caller.
   */
  private void createRefreshScopeBeans() {
    ConfigurableListableBeanFactory beans = context.getBeanFactory();
    for (String name : beans.getBeanDefinitionNames()) {
      BeanDefinition definition = beans.getBeanDefinition(name);
      if (RefreshAutoConfiguration.REFRESH_SCOPE_NAME.equals(definition.getScope())
          && !definition.isLazyInit()) {
        try {
          beans.getBean(name);
        } catch (BeansException e) {
          LOG.error(
              "cannot create the bean {}, so its callers fail until you correct the keys: {}",
              name.replace("scopedTarget.", ""),
              describe(e));
        }
      }
    }
  }

  /** Leaves out the messages that quote the rejected value, which may be a secret. */
  private static String describe(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof BindException) {
        return cause.toString();
      }
      if (cause instanceof TypeMismatchException mismatch) {
        return "a value is not of the type " + mismatch.getRequiredType();
      }
    }
    return failure.toString();
  }

  private Set<String> changedNames(EtcdConfigResource resource, Content content) {
    return content.difference(applied.getOrDefault(resource, Content.UNREAD));
  }

  @Override
  public synchronized void stop() {
    if (loop != null) {
      loop.close();
      loop = null;
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return loop != null;
  }

  /**
   * Compares the caches with the applied properties after each change, and once per second. The
   * latter retries a failed read, and undoes a change that was reverted before its cache saw it.
   */
  private final class RefreshLoop implements Runnable {
    private final EtcdConfigReader reader = new EtcdConfigReader(properties);
    private final Map<EtcdConfigResource, ListWatchCache> caches = new HashMap<>();
    private final Semaphore wakeUps = new Semaphore(0);

    RefreshLoop() {
      for (EtcdConfigResource resource : applied.keySet()) {
        ListWatchCache cache =
            ListWatchCache.builder(reader.client(), resource.prefix())
                .timeout(WATCH_TIMEOUT)
                .build();
        cache.addListener(keys -> wakeUps.release());
        caches.put(resource, cache);
      }
    }

    @Override
    public void run() {
      while (!reader.isClosed()) {
        try {
          if (wakeUps.tryAcquire(1, TimeUnit.SECONDS)) {
            wakeUps.drainPermits();
          }
          if (caches.entrySet().stream().anyMatch(e -> mayHaveChanged(e.getKey(), e.getValue()))) {
            refresh();
          }
        } catch (InterruptedException e) {
          LOG.debug("ignoring an interrupt, because only stop() ends the refresh", e);
        } catch (Throwable e) {
          if (!reader.isClosed()) {
            LOG.error("a refresh or its listener failed", e);
          }
        }
      }
    }

    /** A watch that times out tells nothing, and its replacement may reach the same member. */
    private boolean mayHaveChanged(EtcdConfigResource resource, ListWatchCache cache) {
      if (cache.lastError().orElse(null) instanceof EtcdException error
          && error.getErrorCode() == ErrorCode.DEADLINE_EXCEEDED) {
        return true;
      }
      ListWatchCache.Snapshot snapshot = cache.snapshot();
      Content cached = Content.of(resource, snapshot.revision(), snapshot.entries().values());
      return cached.revision() > 0 && !changedNames(resource, cached).isEmpty();
    }

    private void refresh() throws InterruptedException {
      try {
        Map<EtcdConfigResource, Content> next = reader.read(applied);
        synchronized (applyLock) {
          if (!reader.isClosed()) {
            apply(next);
          }
        }
      } catch (ExecutionException e) {
        if (!reader.isClosed()) {
          LOG.warn("failed to read {}, retrying: {}", caches.keySet(), e.getMessage());
        }
      }
    }

    void close() {
      caches.values().forEach(ListWatchCache::close);
      reader.close();
      wakeUps.release();
    }
  }
}
