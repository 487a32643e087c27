package io.tidemark.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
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
    volatile List<String> hosts = new ArrayList<>();
    final Map<String, String> tokens = new ConcurrentHashMap<>();
    final Limits limits = new Limits();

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

    public List<String> getHosts() {
      return hosts;
    }

    public void setHosts(List<String> hosts) {
      this.hosts = hosts;
    }

    public Map<String, String> getTokens() {
      return tokens;
    }

    public Limits getLimits() {
      return limits;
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

  public static class Limits {
    volatile int rate;

    public int getRate() {
      return rate;
    }

    public void setRate(int rate) {
      this.rate = rate;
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

  @EventListener
  void onChange(EtcdConfigChangedEvent event) {
    events.add(event);
  }

  EtcdConfigChangedEvent nextEvent() throws InterruptedException {
    return events.take();
  }
}
