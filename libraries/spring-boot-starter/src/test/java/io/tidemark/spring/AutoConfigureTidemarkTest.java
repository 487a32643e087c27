package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import io.tidemark.testkit.spring.AutoConfigureTidemark;
import java.nio.file.Files;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.TestExecutionListeners;

/**
 * Tests which test classes share a cluster. The projects in {@code examples} test the shaded jar.
 */
@SpringBootTest(
    classes = TestApplication.class,
    args = "--spring.config.import=etcd:",
    properties = {"etcd.endpoints=https://production:2379", "etcd.user=production"})
@AutoConfigureTidemark(keys = "/config/application/pool/name=a=b")
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class AutoConfigureTidemarkTest {
  @Autowired TidemarkCluster cluster;
  @Autowired TestApplication.Pool pool;

  @Test
  void clusterReplacesTheConfiguredOneBeforeTheImport() {
    assertEquals("a=b", pool.name);
  }

  /** This is what {@code /actuator/refresh} calls. */
  @Test
  void aRefreshImportsFromTheSameCluster(@Autowired ContextRefresher refresher) {
    assertEquals(Set.of(), refresher.refresh());
    assertEquals("a=b", pool.name);
  }

  @Nested
  class SameAttributes {
    @Test
    void sharesTheCluster(@Autowired TidemarkCluster nested) {
      assertSame(cluster, nested);
    }
  }

  @Nested
  @TestExecutionListeners(
      listeners = {},
      inheritListeners = false)
  @AutoConfigureTidemark(args = "--max-txn-ops=10")
  class OtherAttributes {
    @Test
    void getsItsOwnClusterWhichClosesWithTheContext(
        @Autowired ConfigurableApplicationContext context) {
      assertEquals("", context.getBean(TestApplication.Pool.class).name);
      TidemarkMember member = context.getBean(TidemarkCluster.class).member(0);
      assertTrue(member.isRunning());
      context.close();
      assertFalse(member.isRunning());
      assertFalse(Files.exists(member.dataDirectory()));
    }
  }
}
