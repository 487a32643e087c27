package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests one extension instance that several test classes share. */
@Timeout(120)
@Tag("slow")
class TidemarkClusterExtensionTest {
  @RegisterExtension
  static final TidemarkClusterExtension extension =
      new TidemarkClusterExtension(TidemarkCluster.builder().withPrefix("shared"));

  private static TidemarkCluster outermost;

  @BeforeAll
  static void captureCluster() {
    outermost = extension.cluster();
  }

  @Nested
  class FirstNestedClass {
    @Test
    void sharesClusterOfOuterClass() throws Exception {
      assertSame(outermost, extension.cluster());
      try (StringKvClient stringKvClient = StringKvClient.connect(extension.cluster())) {
        assertEquals(List.of(), stringKvClient.get("a"));
      }
    }
  }

  @Nested
  class SecondNestedClass extends FirstNestedClass {}

  @Test
  void concurrentClassesShareClusterUntilLastOneFinishes() {
    TidemarkClusterExtension inherited =
        new TidemarkClusterExtension(TidemarkCluster.builder().withPrefix("inherited"));
    inherited.beforeAll(context("one"));
    TidemarkCluster cluster = inherited.cluster();
    inherited.beforeAll(context("other"));
    assertSame(cluster, inherited.cluster());
    inherited.afterAll(context("one"));
    inherited.afterAll(context("never started"));
    assertSame(cluster, inherited.cluster());
    inherited.afterAll(context("other"));
    assertThrows(IllegalStateException.class, inherited::cluster);
  }

  private static ExtensionContext context(String id) {
    return (ExtensionContext)
        Proxy.newProxyInstance(
            TidemarkClusterExtensionTest.class.getClassLoader(),
            new Class<?>[] {ExtensionContext.class},
            (proxy, method, arguments) -> {
              assertEquals("getUniqueId", method.getName());
              return id;
            });
  }
}
