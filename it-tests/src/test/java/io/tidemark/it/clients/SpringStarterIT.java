package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.spring.EtcdAutoConfiguration;
import io.tidemark.spring.EtcdConfigChangedEvent;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;

/** Tests that the Spring Boot starter, and the List-Watch cache in it, work with etcd itself. */
@Tag("clients")
@Timeout(120)
@RequiresEtcd37
class SpringStarterIT {
  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void importsRefreshesAndReportsHealthOnEtcd() {
    ProcessCluster etcd = clustersExtension.start(ClusterSpec.of(1, Product.ETCD));
    etcd.client(0).put("/config/application/greeting/text", "hello").orThrow();
    CompletableFuture<EtcdConfigChangedEvent> changed = new CompletableFuture<>();
    try (ConfigurableApplicationContext context =
        new SpringApplicationBuilder(EtcdAutoConfiguration.class)
            .web(WebApplicationType.NONE)
            .registerShutdownHook(false)
            .run("--spring.config.import=etcd:", "--etcd.endpoints=" + etcd.endpoint(0))) {
      context.addApplicationListener(event -> {
        if (event instanceof PayloadApplicationEvent<?> wrapper
            && wrapper.getPayload() instanceof EtcdConfigChangedEvent payload) {
          changed.complete(payload);
        }
      });
      assertEquals("hello", context.getEnvironment().getProperty("greeting.text"));
      etcd.client(0).put("/config/application/greeting/text", "goodbye").orThrow();
      assertEquals(
          new EtcdConfigChangedEvent(Set.of("greeting.text"), 3),
          changed.orTimeout(60, TimeUnit.SECONDS).join());
      assertEquals("goodbye", context.getEnvironment().getProperty("greeting.text"));
      assertEquals(
          Health.up().withDetail("revision", 3L).build(),
          context.getBean(HealthIndicator.class).health());
    }
  }
}
