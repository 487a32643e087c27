package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.KeyValue;
import io.tidemark.jetcd.cache.ListWatchCache;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * The keys under a prefix as properties: {@code PREFIX/server/port} is {@code server.port}.
 * Immutable, because Spring Boot caches the names of a source; a refresh replaces it.
 */
final class EtcdPropertySource extends MapPropertySource {
  private final EtcdConfigResource resource;
  private final long revision;

  EtcdPropertySource(EtcdConfigResource resource, ListWatchCache.Snapshot snapshot) {
    super(resource.toString(), toProperties(resource.prefix().size(), snapshot));
    this.resource = resource;
    this.revision = snapshot.revision();
  }

  static List<EtcdPropertySource> allOf(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .filter(EtcdPropertySource.class::isInstance)
        .map(EtcdPropertySource.class::cast)
        .toList();
  }

  private static Map<String, Object> toProperties(
      int prefixLength, ListWatchCache.Snapshot snapshot) {
    Map<String, Object> properties = new TreeMap<>();
    for (KeyValue entry : snapshot.entries().values()) {
      if (entry.getKey().size() > prefixLength) {
        String name = entry.getKey().substring(prefixLength).toString(UTF_8).replace('/', '.');
        properties.put(name, entry.getValue().toString(UTF_8));
      }
    }
    return properties;
  }

  EtcdConfigResource resource() {
    return resource;
  }

  /** Returns the revision of the properties, or 0 if an optional import could not be read. */
  long revision() {
    return revision;
  }

  /** Returns the names of the properties that differ between the two sources. */
  Set<String> difference(EtcdPropertySource other) {
    return Stream.concat(source.keySet().stream(), other.source.keySet().stream())
        .filter(name -> !Objects.equals(getProperty(name), other.getProperty(name)))
        .collect(Collectors.toUnmodifiableSet());
  }
}
