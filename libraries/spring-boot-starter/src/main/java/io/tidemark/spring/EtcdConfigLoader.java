package io.tidemark.spring;

import io.etcd.jetcd.Client;
import io.tidemark.jetcd.cache.ListWatchCache;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Reads an imported prefix while the application starts. It closes its client again, because no
 * application context exists yet to own it; {@link EtcdConfigRefresher} takes over from there.
 */
final class EtcdConfigLoader implements ConfigDataLoader<EtcdConfigResource> {
  private final Log log;

  /** Logging is not configured yet, so Spring Boot provides a log that it replays later. */
  EtcdConfigLoader(DeferredLogFactory logs) {
    this.log = logs.getLog(EtcdConfigLoader.class);
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, EtcdConfigResource resource)
      throws IOException {
    if (!resource.enabled()) {
      return ConfigData.EMPTY;
    }
    EtcdProperties properties = resource.properties();
    try (Client client = properties.clientBuilder().build();
        ListWatchCache cache = ListWatchCache.builder(client, resource.prefix()).build()) {
      try {
        cache.synced().get(properties.timeout().toMillis(), TimeUnit.MILLISECONDS);
      } catch (ExecutionException | TimeoutException e) {
        Throwable cause = cache.lastError().orElse(e);
        String problem =
            "cannot read %s from %s (%s)"
                .formatted(
                    resource,
                    properties.endpoints(),
                    NestedExceptionUtils.getMostSpecificCause(cause));
        if (!resource.optional()) {
          throw new IllegalStateException(
              problem
                  + "; check the etcd.* properties (a profile-specific file is read after the import), or use optional:"
                  + resource
                  + ". In a test, add @AutoConfigureTidemark or set etcd.import.enabled=false",
              cause);
        }
        log.warn(problem + "; starting without these properties");
      }
      return new ConfigData(List.of(new EtcdPropertySource(resource, cache.snapshot())));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading " + resource);
    }
  }
}
