package io.tidemark.spring;

import io.etcd.jetcd.Client;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Provides a jetcd {@link Client}, the live refresh of imported properties, and a health indicator.
 */
@AutoConfiguration
@EnableConfigurationProperties(EtcdProperties.class)
public class EtcdAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  Client etcdClient(EtcdProperties properties) {
    return properties.clientBuilder().build();
  }

  @Bean
  @ConditionalOnProperty(name = "etcd.refresh.enabled", matchIfMissing = true)
  EtcdConfigRefresher etcdConfigRefresher(ConfigurableApplicationContext context) {
    return new EtcdConfigRefresher(context);
  }

  /** The health indicator for Spring Boot 3. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.etcd.enabled", matchIfMissing = true)
  static class Boot3Health {
    @Bean
    @ConditionalOnMissingBean(name = "etcdHealthIndicator")
    org.springframework.boot.actuate.health.HealthIndicator etcdHealthIndicator(
        Client client, EtcdProperties properties) {
      return () -> {
        EtcdHealth health = EtcdHealth.check(client, properties.timeout());
        return org.springframework.boot.actuate.health.Health.status(health.status())
            .withDetails(health.details())
            .build();
      };
    }
  }

  /** The health indicator for Spring Boot 4. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.etcd.enabled", matchIfMissing = true)
  static class Boot4Health {
    @Bean
    @ConditionalOnMissingBean(name = "etcdHealthIndicator")
    org.springframework.boot.health.contributor.HealthIndicator etcdHealthIndicator(
        Client client, EtcdProperties properties) {
      return () -> {
        EtcdHealth health = EtcdHealth.check(client, properties.timeout());
        return org.springframework.boot.health.contributor.Health.status(health.status())
            .withDetails(health.details())
            .build();
      };
    }
  }
}
