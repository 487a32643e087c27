package io.tidemark.spring;

import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.EventListener;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;

/** An application with a mutable and an immutable properties bean, which records change events. */
@SpringBootConfiguration(proxyBeanMethods = false)
@ImportAutoConfiguration(EtcdAutoConfiguration.class)
@EnableConfigurationProperties({TestApplication.Pool.class, TestApplication.Fixed.class})
class TestApplication {
  private final BlockingQueue<EtcdConfigChangedEvent> events = new ArrayBlockingQueue<>(100);

  @ConfigurationProperties("pool")
  public static class Pool implements Validator {
    volatile int maxSize;
    volatile String name = "";

    final Map<String, String> tokens = new ConcurrentHashMap<>();

    public int getMaxSize() {
      return maxSize;
    }

    public void setMaxSize(int maxSize) {
      this.maxSize = maxSize;
    }

    public String getName() {
      return name;
    }

    public void setName(String name) {
      this.name = name;
    }

    public Map<String, String> getTokens() {
      return tokens;
    }

    @Override
    public boolean supports(Class<?> type) {
      return type == Pool.class;
    }

    @Override
    public void validate(Object target, Errors errors) {
      if (((Pool) target).maxSize < 0) {
        errors.rejectValue("maxSize", "negative");
      }
    }
  }

  @ConfigurationProperties("pool")
  record Fixed(int maxSize) {}

  static ConfigurableApplicationContext run(String... args) {
    return new SpringApplicationBuilder(TestApplication.class)
        .bannerMode(Banner.Mode.OFF)
        .registerShutdownHook(false)
        .run(args);
  }

  @Bean
  @RefreshScope(proxyMode = ScopedProxyMode.INTERFACES)
  Supplier<String> poolName(@Value("${pool.name:unnamed}") String name) {
    return () -> name;
  }

  @EventListener
  void onChange(EtcdConfigChangedEvent event) {
    events.add(event);
  }

  EtcdConfigChangedEvent nextEvent() throws InterruptedException {
    return events.take();
  }
}
