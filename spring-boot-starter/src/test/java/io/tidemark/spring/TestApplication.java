package io.tidemark.spring;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;

/** An application with a mutable and an immutable properties bean, which records change events. */
@SpringBootConfiguration(proxyBeanMethods = false)
@ImportAutoConfiguration(EtcdAutoConfiguration.class)
@EnableConfigurationProperties({TestApplication.Pool.class, TestApplication.Fixed.class})
class TestApplication {
  private final BlockingQueue<EtcdConfigChangedEvent> events = new ArrayBlockingQueue<>(100);

  @ConfigurationProperties("pool")
  public static class Pool {
    volatile int maxSize;
    volatile String name = "";

    public void setMaxSize(int maxSize) {
      this.maxSize = maxSize;
    }

    public void setName(String name) {
      this.name = name;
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
