package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.KeyValue;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * The keys under a prefix as properties: {@code PREFIX/server/port} is {@code server.port}. The
 * sources of all prefixes read from one reference, so that they change together. Thread-safe.
 */
final class EtcdPropertySource extends EnumerablePropertySource<EtcdConfigResource> {

  /** The properties of one prefix at a revision. They are never modified. */
  record Content(long revision, Map<String, String> properties) {
    static final Content UNREAD = new Content(0, Map.of());

    static Content of(EtcdConfigResource resource, long revision, Collection<KeyValue> entries) {
      int prefixLength = resource.prefix().size();
      Map<String, String> properties = new TreeMap<>();
      for (KeyValue entry : entries) {
        if (entry.getKey().size() > prefixLength) {
          String key = entry.getKey().substring(prefixLength).toString(UTF_8);
          properties.put(key, entry.getValue().toString(UTF_8));
        }
      }
      // Of a.b and a/b, the same key must win in any order of the entries.
      Map<String, String> named = new TreeMap<>();
      properties.forEach((key, value) -> named.put(key.replace('/', '.'), value));
      return new Content(revision, named);
    }

    /** Returns the names of the properties that differ. */
    Set<String> difference(Content other) {
      return Stream.concat(properties.keySet().stream(), other.properties.keySet().stream())
          .filter(name -> !Objects.equals(properties.get(name), other.properties.get(name)))
          .collect(Collectors.toUnmodifiableSet());
    }
  }

  private final AtomicReference<Map<EtcdConfigResource, Content>> imports;

  EtcdPropertySource(
      EtcdConfigResource resource, AtomicReference<Map<EtcdConfigResource, Content>> imports) {
    super(resource.toString(), resource);
    this.imports = imports;
  }

  /** Returns the sources in the order of their precedence, the highest first. */
  static List<EtcdPropertySource> allOf(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .filter(EtcdPropertySource.class::isInstance)
        .map(EtcdPropertySource.class::cast)
        .toList();
  }

  /**
   * Switches all sources at once, and then replaces them, because Spring Boot may cache their
   * names. The old sources keep the properties that a higher one now overrides: a lookup that
   * passed the higher source just before the switch would otherwise miss a property that has moved
   * there.
   */
  static void switchAll(
      ConfigurableEnvironment environment, Map<EtcdConfigResource, Content> next) {
    List<EtcdPropertySource> sources = allOf(environment);
    Map<EtcdConfigResource, Content> transition = new HashMap<>();
    Set<String> overridden = new HashSet<>();
    for (EtcdPropertySource old : sources) {
      Content content = next.getOrDefault(old.resource(), Content.UNREAD);
      Map<String, String> properties = new TreeMap<>(content.properties());
      Map<String, String> kept = new HashMap<>(old.content().properties());
      kept.keySet().retainAll(overridden);
      properties.putAll(kept);
      transition.put(old.resource(), new Content(content.revision(), properties));
      overridden.addAll(properties.keySet());
    }
    sources.forEach(old -> old.imports.set(transition));
    replaceAll(environment, next);
  }

  /** Gives the environment sources of its own, which no parent context shares. */
  static void replaceAll(
      ConfigurableEnvironment environment, Map<EtcdConfigResource, Content> contents) {
    var shared = new AtomicReference<>(contents);
    for (EtcdPropertySource old : allOf(environment)) {
      environment
          .getPropertySources()
          .replace(old.getName(), new EtcdPropertySource(old.resource(), shared));
    }
  }

  EtcdConfigResource resource() {
    return source;
  }

  Content content() {
    return Objects.requireNonNull(imports.get()).getOrDefault(source, Content.UNREAD);
  }

  /** Returns the revision of the properties, or 0 if an optional import could not be read. */
  long revision() {
    return content().revision();
  }

  @Override
  public @Nullable Object getProperty(String name) {
    return content().properties().get(name);
  }

  @Override
  public String[] getPropertyNames() {
    return content().properties().keySet().toArray(String[]::new);
  }
}
