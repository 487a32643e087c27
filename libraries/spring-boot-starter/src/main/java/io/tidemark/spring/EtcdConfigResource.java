package io.tidemark.spring;

import io.etcd.jetcd.ByteSequence;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataResource;

/** A key prefix to import, and how to connect to its cluster. Immutable. */
final class EtcdConfigResource extends ConfigDataResource {
  private final String prefix;
  private final EtcdProperties properties;
  private final boolean optional;
  private final boolean enabled;

  EtcdConfigResource(String prefix, EtcdProperties properties, boolean optional, boolean enabled) {
    this.enabled = enabled;
    this.optional = optional;
    this.prefix = prefix;
    this.properties = properties;
  }

  ByteSequence prefix() {
    return ByteSequence.from(prefix, StandardCharsets.UTF_8);
  }

  EtcdProperties properties() {
    return properties;
  }

  boolean hasSameEndpointsAndUser(EtcdConfigResource other) {
    return properties.endpoints().equals(other.properties.endpoints())
        && Objects.equals(properties.user(), other.properties.user());
  }

  /** Returns whether the application may start while the prefix cannot be read. */
  boolean optional() {
    return optional;
  }

  /** Returns false if the import is turned off, as for a test without a cluster. */
  boolean enabled() {
    return enabled;
  }

  /** Spring Boot imports equal resources only once. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof EtcdConfigResource resource && prefix.equals(resource.prefix);
  }

  @Override
  public int hashCode() {
    return prefix.hashCode();
  }

  @Override
  public String toString() {
    return EtcdConfigResolver.SCHEME + prefix;
  }
}
