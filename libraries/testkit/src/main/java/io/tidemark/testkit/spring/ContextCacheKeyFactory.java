package io.tidemark.testkit.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/**
 * Makes {@link AutoConfigureTidemark} part of the key of Spring's context cache, so that tests with
 * different attributes get different clusters. A customizer runs after the configuration is
 * imported, so it is {@link ClusterLauncher} that starts the cluster.
 */
final class ContextCacheKeyFactory implements ContextCustomizerFactory {
  private record CacheKey(@Nullable AutoConfigureTidemark annotation) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      if (!context.getEnvironment().getPropertySources().contains(ClusterLauncher.NAME)) {
        throw new IllegalStateException(
            "@AutoConfigureTidemark requires a Spring Boot test, such as @SpringBootTest; in other tests, use TidemarkClusterExtension");
      }
    }
  }

  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    return new CacheKey(findAnnotation(testClass));
  }

  /** Also searches superclasses, and the enclosing class of a {@code @Nested} test. */
  static @Nullable AutoConfigureTidemark findAnnotation(Class<?> testClass) {
    return TestContextAnnotationUtils.findMergedAnnotation(testClass, AutoConfigureTidemark.class);
  }
}
