package io.tidemark.testkit.spring;

import io.tidemark.testkit.ClusterBuilder;
import io.tidemark.testkit.TidemarkCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.SpringApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.util.ClassUtils;
import org.springframework.util.ResourceUtils;

/**
 * Starts the cluster of {@link AutoConfigureTidemark}. Spring Boot creates one instance for each
 * application, from {@code META-INF/spring.factories}, and calls it on the thread that starts the
 * application. Without the annotation it does nothing.
 */
final class ClusterLauncher implements ApplicationListener<SpringApplicationEvent>, Ordered {
  /** The name of the bean and of the property source. */
  static final String NAME = "tidemarkCluster";

  /** The logger of the libraries in the shaded testkit, which is verbose at the level INFO. */
  private static final String LIBRARY_LOG_LEVEL = "logging.level.io.tidemark.shaded";

  /** Spring Boot keeps the property source with this name behind all others. */
  private static final String DEFAULT_PROPERTIES = "defaultProperties";

  /** {@code /actuator/refresh} repeats the import with the standard sources, and with these. */
  private static final String RETAINED_SOURCES =
      "spring.cloud.refresh.additional-property-sources-to-retain";

  private static final Duration PUT_TIMEOUT = Duration.ofSeconds(30);

  private final AtomicReference<@Nullable TidemarkCluster> running = new AtomicReference<>();

  /** After the test's properties are added, and before configuration is imported. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE + 5;
  }

  @Override
  public void onApplicationEvent(SpringApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent prepared) {
      // In a test, Spring Boot makes the test class the main class.
      Class<?> testClass = event.getSpringApplication().getMainApplicationClass();
      MutablePropertySources sources = prepared.getEnvironment().getPropertySources();
      // Spring Cloud starts auxiliary applications on a copy of the environment.
      if (testClass != null && hasSpringTest() && !sources.contains(NAME)) {
        AutoConfigureTidemark annotation = ContextCacheKeyFactory.findAnnotation(testClass);
        if (annotation != null) {
          start(annotation, event.getSpringApplication(), sources);
        }
      }
    } else if (event instanceof ApplicationFailedEvent) {
      close();
    }
  }

  private static boolean hasSpringTest() {
    return ClassUtils.isPresent(
        "org.springframework.test.context.ContextCustomizerFactories",
        ClusterLauncher.class.getClassLoader());
  }

  private void start(
      AutoConfigureTidemark annotation,
      SpringApplication application,
      MutablePropertySources sources) {
    TidemarkCluster cluster = builder(annotation).start();
    running.set(cluster);
    try (HttpClient client = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
      for (String entry : annotation.keys()) {
        put(client, cluster.member(0).clientEndpoint(), entry);
      }
    }
    String endpoints =
        cluster.clientEndpoints().stream().map(URI::toString).collect(Collectors.joining(","));
    // The application's production credentials do not exist in this cluster.
    sources.addFirst(
        new MapPropertySource(
            NAME, Map.of("etcd.endpoints", endpoints, "etcd.user", "", RETAINED_SOURCES, NAME)));
    application.addInitializers(context -> register(cluster, context));
    if (!sources.contains(DEFAULT_PROPERTIES)) {
      sources.addLast(
          new MapPropertySource(DEFAULT_PROPERTIES, Map.of(LIBRARY_LOG_LEVEL, "error")));
    }
  }

  private static ClusterBuilder builder(AutoConfigureTidemark annotation) {
    ClusterBuilder builder =
        TidemarkCluster.builder()
            .withNodes(annotation.nodes())
            .withClientPorts(annotation.clientPorts())
            .withAdditionalArgs(annotation.args());
    try {
      return annotation.snapshot().isEmpty()
          ? builder
          : builder.withSnapshot(ResourceUtils.getFile(annotation.snapshot()).toPath());
    } catch (IOException e) {
      throw new UncheckedIOException("@AutoConfigureTidemark: " + e.getMessage(), e);
    }
  }

  /** Beans are destroyed in reverse order of registration, so the cluster outlives its clients. */
  private void register(TidemarkCluster cluster, ConfigurableApplicationContext context) {
    DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
    beans.registerSingleton(NAME, cluster);
    beans.registerDisposableBean(NAME, this::close);
  }

  private static void put(HttpClient client, URI endpoint, String entry) {
    int separator = entry.indexOf('=');
    if (separator < 1) {
      throw new IllegalArgumentException(
          "@AutoConfigureTidemark: write each of the keys as key=value, not as " + entry);
    }
    String body =
        "{\"key\":\"%s\",\"value\":\"%s\"}"
            .formatted(
                base64(entry.substring(0, separator)), base64(entry.substring(separator + 1)));
    HttpRequest request =
        HttpRequest.newBuilder(endpoint.resolve("/v3/kv/put"))
            .version(HttpClient.Version.HTTP_1_1)
            .timeout(PUT_TIMEOUT)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response =
        client.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    if (response.statusCode() != 200) {
      throw new IllegalStateException(
          "@AutoConfigureTidemark: failed to write " + entry + ": " + response.body());
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private void close() {
    TidemarkCluster cluster = running.getAndSet(null);
    if (cluster != null) {
      cluster.close();
    }
  }
}
