package io.tidemark.spring;

import java.util.List;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.properties.bind.Binder;

/** Resolves {@code etcd:PREFIX} in {@code spring.config.import}. */
final class EtcdConfigResolver implements ConfigDataLocationResolver<EtcdConfigResource> {
  static final String SCHEME = "etcd:";

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(SCHEME);
  }

  @Override
  public List<EtcdConfigResource> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return List.of();
  }

  /** Resolves in this later phase, in which other imports, such as of secrets, have been loaded. */
  @Override
  public List<EtcdConfigResource> resolveProfileSpecific(
      ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
    Binder binder = context.getBinder();
    boolean enabled = binder.bind("etcd.import.enabled", Boolean.class).orElse(true);
    String prefix = location.getNonPrefixedValue(SCHEME);
    if (prefix.startsWith("//")) {
      throw new IllegalArgumentException(
          location
              + " must name a key prefix, as in etcd:/config/orders/; set the addresses of the members in etcd.endpoints");
    }
    if (prefix.isEmpty()) {
      prefix =
          "/config/" + binder.bind("spring.application.name", String.class).orElse("application");
    }
    return List.of(
        new EtcdConfigResource(
            prefix.endsWith("/") ? prefix : prefix + "/",
            binder.bindOrCreate(EtcdProperties.PREFIX, EtcdProperties.class),
            location.isOptional(),
            enabled));
  }
}
