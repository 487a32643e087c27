package io.tidemark.spring;

import io.etcd.jetcd.Client;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Provides a jetcd {@link Client}, the live refresh of imported properties, and a health indicator.
 */
@AutoConfiguration
@EnableConfigurationProperties(EtcdProperties.class)
@ImportAutoConfiguration({
  ConfigurationPropertiesRebinderAutoConfiguration.class,
  RefreshAutoConfiguration.class
})
public class EtcdAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  Client etcdClient(EtcdProperties properties) {
    return properties.clientBuilder().build();
  }

  @Bean
  @ConditionalOnProperty(name = "etcd.refresh.enabled", matchIfMissing = true)
  EtcdConfigRefresher etcdConfigRefresher(
      ConfigurableApplicationContext context, EtcdProperties properties) {
    return new EtcdConfigRefresher(context, properties);
  }

  /** Prevents a start with the configuration of another cluster, such as that for development. */
  @Bean
  SmartInitializingSingleton etcdImportCheck(
      ConfigurableEnvironment environment, EtcdProperties properties) {
    return () -> {
      for (EtcdPropertySource source : EtcdPropertySource.allOf(environment)) {
        List<String> used = source.resource().properties().endpoints();
        if (source.revision() > 0 && !used.equals(properties.endpoints())) {
          throw new IllegalStateException(
              "%s was imported from %s, but etcd.endpoints is %s; move spring.config.import to the file that sets etcd.endpoints, or set that property in the environment"
                  .formatted(source.getName(), used, properties.endpoints()));
        }
      }
    };
  }

  /** Returns the only or the primary client, or else the first. */
  private static Client choose(ObjectProvider<Client> clients) {
    return clients.getIfUnique(() -> clients.orderedStream().findFirst().orElseThrow());
  }

  /** A class of its own, because an application without the actuator lacks the health API. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.etcd.enabled", matchIfMissing = true)
  static class HealthConfiguration {
    @Bean
    @ConditionalOnMissingBean(name = "etcdHealthIndicator")
    HealthIndicator etcdHealthIndicator(ObjectProvider<Client> clients, EtcdProperties properties) {
      EtcdHealth health = new EtcdHealth(properties.timeout());
      return () -> health.check(choose(clients));
    }
  }
}
