package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.KeyValue;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * The keys under a prefix as properties: {@code PREFIX/server/port} is {@code server.port}. Any
 * thread may read it; one thread at a time updates it.
 */
final class EtcdPropertySource extends EnumerablePropertySource<EtcdConfigResource> {
  private volatile Map<String, String> properties = Map.of();

  EtcdPropertySource(EtcdConfigResource resource) {
    super(resource.toString(), resource);
  }

  /** Replaces all properties at once, and returns the names of those that differ. */
  Set<String> update(Collection<KeyValue> entries) {
    int prefixLength = getSource().prefix().size();
    Map<String, String> next = new TreeMap<>();
    for (KeyValue entry : entries) {
      if (entry.getKey().size() > prefixLength) {
        String name = entry.getKey().substring(prefixLength).toString(UTF_8).replace('/', '.');
        next.put(name, entry.getValue().toString(UTF_8));
      }
    }
    Map<String, String> previous = properties;
    properties = next;
    return Stream.concat(previous.keySet().stream(), next.keySet().stream())
        .filter(name -> !Objects.equals(previous.get(name), next.get(name)))
        .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public String[] getPropertyNames() {
    return properties.keySet().toArray(String[]::new);
  }

  @Override
  public @Nullable Object getProperty(String name) {
    return properties.get(name);
  }
}
