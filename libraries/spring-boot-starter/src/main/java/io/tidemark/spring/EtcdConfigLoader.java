package io.tidemark.spring;

import io.tidemark.spring.EtcdPropertySource.Content;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Reads an imported prefix while the application starts. It closes its client again, because no
 * application context exists yet to own it; {@link EtcdConfigRefresher} takes over from there.
 *
 * <p>Spring Boot passes all imports of an application to one loader, one at a time. Each import
 * reads the earlier ones again, so that all end at one revision.
 */
final class EtcdConfigLoader implements ConfigDataLoader<EtcdConfigResource> {
  private final Log log;
  private final AtomicReference<Map<EtcdConfigResource, Content>> imports =
      new AtomicReference<>(Map.of());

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
    Map<EtcdConfigResource, Content> all = new HashMap<>(imports.get());
    all.put(resource, Content.UNREAD);
    Map<EtcdConfigResource, Content> together = new HashMap<>(all);
    together.keySet().removeIf(other -> !resource.hasSameEndpointsAndUser(other));
    try (EtcdConfigReader reader = new EtcdConfigReader(resource.properties())) {
      all.putAll(reader.read(together));
      if (Content.UNREAD.equals(all.get(resource))) {
        log.warn("cannot read " + resource + " (permission denied); starting without it");
      }
    } catch (ExecutionException e) {
      String problem =
          "cannot read %s from %s (%s)"
              .formatted(
                  resource,
                  resource.properties().endpoints(),
                  NestedExceptionUtils.getMostSpecificCause(e));
      if (!resource.optional()) {
        throw new IllegalStateException(
            problem
                + "; check the etcd.* properties (a profile-specific file is read after the import), or use optional:"
                + resource
                + ". In a test, add @AutoConfigureTidemark or set etcd.import.enabled=false",
            e.getCause());
      }
      log.warn(problem + "; starting without these properties");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading " + resource);
    }
    imports.set(all);
    return new ConfigData(List.of(new EtcdPropertySource(resource, imports)));
  }
}
