package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.tidemark.spring.TestApplication.Fixed;
import io.tidemark.spring.TestApplication.Pool;
import io.tidemark.testkit.TestCertificates;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.support.GenericApplicationContext;

/** Runs applications with the starter against a cluster. */
@Timeout(120)
@Tag("slow")
class StarterTest {
  @RegisterExtension
  static final TidemarkClusterExtension extension =
      new TidemarkClusterExtension(TidemarkCluster.builder());

  private final Client client = Client.builder().endpoints(extension.clientEndpoints()).build();

  @AfterEach
  void cleanUp() {
    extension.cluster().start();
    client.close();
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  /** Writes keys and values, given in turns, in one transaction, and returns its revision. */
  static long put(Client client, String... pairs) {
    Op[] puts = new Op[pairs.length / 2];
    Arrays.setAll(
        puts, i -> Op.put(bytes(pairs[2 * i]), bytes(pairs[2 * i + 1]), PutOption.DEFAULT));
    return client.getKVClient().txn().Then(puts).commit().join().getHeader().getRevision();
  }

  private static ConfigurableApplicationContext run(String... args) {
    return run(extension.cluster(), args);
  }

  private static ConfigurableApplicationContext run(TidemarkCluster cluster, String... args) {
    Stream<String> endpoints = Stream.of("--etcd.endpoints=" + cluster.member(0).clientEndpoint());
    return TestApplication.run(Stream.concat(endpoints, Stream.of(args)).toArray(String[]::new));
  }

  private static Health health(ConfigurableApplicationContext context) {
    return Objects.requireNonNull(
        context.getBean("etcdHealthIndicator", HealthIndicator.class).health());
  }

  private static void assertFails(String message, Executable start) {
    String actual = String.valueOf(assertThrows(RuntimeException.class, start).getMessage());
    assertTrue(actual.contains(message), actual);
  }

  @Test
  void laterImportsWinAndOtherPrefixesAreIgnored() {
    put(
        client,
        "/shared/pool/max-size",
        "1",
        "/shared/pool/name",
        "shared",
        "/config/orders/pool.max-size",
        "2",
        "/config/orders2/pool/name",
        "other");
    try (var context =
        run("--spring.application.name=orders", "--spring.config.import=etcd:/shared,etcd:")) {
      assertEquals(2, context.getBean(Pool.class).maxSize);
      assertEquals("shared", context.getBean(Pool.class).name);
      assertEquals(new Fixed(2), context.getBean(Fixed.class));
    }
  }

  @Test
  void changesReachTheEnvironmentAndMutableBeans() throws InterruptedException {
    put(client, "/live/pool/max-size", "1");
    try (var context = run("--spring.config.import=etcd:/live/")) {
      TestApplication application = context.getBean(TestApplication.class);
      Pool pool = context.getBean(Pool.class);
      long revision = put(client, "/live/pool/max-size", "2", "/live/pool/name", "new");
      assertEquals(
          new EtcdConfigChangedEvent(Set.of("pool.max-size", "pool.name"), revision),
          application.nextEvent());
      assertEquals(2, pool.maxSize);
      assertEquals("new", pool.name);
      assertEquals(new Fixed(1), context.getBean(Fixed.class));

      client.getKVClient().delete(bytes("/live/pool/name")).join();
      assertEquals(Set.of("pool.name"), application.nextEvent().names());
      assertNull(context.getEnvironment().getProperty("pool.name"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"many", "-1"})
  void anInvalidValueDoesNotEndTheRefresh(String invalid) throws InterruptedException {
    String prefix = "/invalid" + invalid + "/";
    put(client, prefix + "pool/max-size", "1");
    try (var context = run("--spring.config.import=etcd:" + prefix)) {
      TestApplication application = context.getBean(TestApplication.class);
      Pool pool = context.getBean(Pool.class);

      put(client, prefix + "pool/max-size", invalid, prefix + "pool/name", "new");
      application.nextEvent();
      assertEquals("new", context.getBean("poolName", Supplier.class).get());

      put(client, prefix + "pool/max-size", "3");
      application.nextEvent();
      assertEquals(List.of(3, "new"), List.of(pool.maxSize, pool.name));
    }
  }

  /** Beans that are bound only when they are created. */
  static class ScopedBeans {
    @Bean
    @RefreshScope(proxyMode = ScopedProxyMode.INTERFACES)
    IntSupplier byValue(@Value("${by-value.max-size:0}") int size) {
      return () -> size;
    }

    @Bean
    @RefreshScope(proxyMode = ScopedProxyMode.NO)
    @ConfigurationProperties("by-prefix")
    Pool byPrefix() {
      return new Pool();
    }
  }

  @ParameterizedTest
  @CsvSource({"by-value, byValue", "by-prefix, byPrefix"})
  @ExtendWith(OutputCaptureExtension.class)
  void anInvalidValueOfARefreshScopeBeanIsLoggedWithoutTheValue(
      String property, String bean, CapturedOutput output) throws InterruptedException {
    String prefix = "/logged-" + property + "/";
    try (var context =
        run(
            "--spring.config.import=etcd:" + prefix,
            "--spring.main.sources=" + ScopedBeans.class.getName())) {
      put(client, prefix + property + "/max-size", "s3cret");
      context.getBean(TestApplication.class).nextEvent();
      assertTrue(output.getAll().contains("cannot create the bean " + bean), output::getAll);
      assertFalse(output.getAll().contains("s3cret"), output::getAll);
    }
  }

  @Test
  void refreshScopeAndLogLevelsFollowTheirKeys() throws InterruptedException {
    put(client, "/scope/pool/name", "old", "/scope/logging/level/shop/cart", "info");
    try (var context = run("--spring.config.import=etcd:/scope/")) {
      Supplier<?> poolName = context.getBean("poolName", Supplier.class);
      assertEquals("old", poolName.get());
      assertFalse(LoggerFactory.getLogger("shop.cart").isDebugEnabled());

      client.getKVClient().delete(bytes("/scope/pool/name")).join();
      context.getBean(TestApplication.class).nextEvent();
      put(client, "/scope/logging/level/shop/cart", "debug");
      context.getBean(TestApplication.class).nextEvent();

      assertEquals("unnamed", poolName.get());
      assertTrue(LoggerFactory.getLogger("shop.cart").isDebugEnabled());
    }
  }

  @Test
  void importSeesOtherImportsAndNeverSilentlyUsesAnotherCluster(@TempDir Path directory)
      throws IOException {
    put(client, "/files/pool/max-size", "4");
    Files.writeString(
        Files.createDirectory(directory.resolve("secrets")).resolve("etcd.endpoints"),
        extension.clientEndpoints().get(0).toString());
    Files.writeString(
        directory.resolve("application.properties"),
        "spring.config.import=configtree:" + directory + "/secrets/,etcd:/files/");
    Files.writeString(
        directory.resolve("application-prod.properties"), "etcd.endpoints=http://production:2379");
    String location = "--spring.config.location=" + directory + "/";
    try (var context = TestApplication.run(location)) {
      assertEquals(4, context.getBean(Pool.class).maxSize);
    }
    assertFails(
        "but etcd.endpoints is [http://production:2379]",
        () -> TestApplication.run(location, "--spring.profiles.active=prod"));
  }

  @Test
  void healthWorksWithSeveralClientsOfTheApplication() {
    try (var context =
        new SpringApplicationBuilder(TestApplication.class)
            .initializers((GenericApplicationContext beans) -> {
              for (String name : List.of("first", "second")) {
                beans.registerBean(
                    name,
                    Client.class,
                    () -> Client.builder().endpoints(extension.clientEndpoints()).build());
              }
            })
            .run()) {
      assertEquals(Status.UP, health(context).getStatus());
    }
  }

  @Test
  void changesWhileTheContextWasStoppedAreApplied() throws InterruptedException {
    put(client, "/paused/flag", "on");
    try (var context = run("--spring.config.import=etcd:/paused/")) {
      context.stop();
      client.getKVClient().delete(bytes("/paused/flag")).join();
      context.start();
      assertEquals(Set.of("flag"), context.getBean(TestApplication.class).nextEvent().names());
      assertNull(context.getEnvironment().getProperty("flag"));
    }
  }

  @Test
  void onlyAnOptionalImportStartsWithoutTheClusterAndLaterCatchesUp() throws InterruptedException {
    put(client, "/late/pool/max-size", "7");
    extension.cluster().stop();
    assertFails(
        "cannot read etcd:/late/ from " + extension.clientEndpoints(),
        () -> run("--spring.config.import=etcd:/late/", "--etcd.timeout=200ms"));
    try (var context = run("--spring.config.import=optional:etcd:/late/", "--etcd.timeout=200ms")) {
      assertEquals(0, context.getBean(Pool.class).maxSize);
      assertEquals(Status.DOWN, health(context).getStatus());
      extension.cluster().start();
      assertEquals(
          Set.of("pool.max-size"), context.getBean(TestApplication.class).nextEvent().names());
      assertEquals(7, context.getBean(Pool.class).maxSize);
    }
  }

  @Test
  void aDisabledImportNeedsNoCluster() {
    try (var context =
        TestApplication.run(
            "--spring.config.import=etcd:",
            "--etcd.endpoints=127.0.0.1:1",
            "--etcd.import.enabled=false")) {
      assertEquals(List.of(), EtcdPropertySource.allOf(context.getEnvironment()));
    }
  }

  @Test
  void healthReportsTheRevision() {
    long revision = put(client, "any", "value");
    try (var context = run()) {
      assertEquals(Health.up().withDetail("revision", revision).build(), health(context));
    }
  }

  @Test
  void refreshAndHealthCanBeDisabled() {
    try (var context =
        run("--etcd.refresh.enabled=false", "--management.health.etcd.enabled=false")) {
      assertFalse(context.containsBean("etcdConfigRefresher"));
      assertFalse(context.containsBean("etcdHealthIndicator"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "etcd://host:2379 | --a=b | set the addresses of the members in etcd.endpoints",
        "etcd: | --etcd.user=app | etcd.password must be set too",
        "etcd: | --etcd.endpoints=http://a:1,https://b:1 | must be all http or all https",
        "etcd: | --etcd.endpoints=https://a:1 --etcd.tls.cert-file=a.pem | set both",
        "optional:etcd: | --etcd.endpoints=https://a:1 --etcd.tls.ca-file=absent.pem | absent.pem"
      })
  void badSettingsAreNamed(String location, String args, String message) {
    assertFails(
        message,
        () -> TestApplication.run((args + " --spring.config.import=" + location).split(" ", -1)));
  }

  @Test
  void worksWithMutualTlsAndAUserWhoMayReadOnlyThePrefix() throws InterruptedException {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withSsl(true)
            .withAdditionalArgs("--client-cert-auth", "--bcrypt-cost=4")
            .start()) {
      TestCertificates files = cluster.certificates().orElseThrow();
      List<String> tls =
          List.of(
              "--etcd.tls.ca-file=" + files.caFile(),
              "--etcd.tls.cert-file=" + files.clientCertFile(),
              "--etcd.tls.key-file=" + files.clientKeyFile());
      Function<String, ConfigurableApplicationContext> runWith =
          args ->
              run(
                  cluster,
                  Stream.concat(tls.stream(), Stream.of(args.split(" ", -1)))
                      .toArray(String[]::new));
      try (var admin = runWith.apply("--etcd.refresh.enabled=false")) {
        Client root = admin.getBean(Client.class);
        enableAuth(root.getAuthClient());
        String login = "--etcd.user=app --etcd.password=secret --spring.config.import=";
        assertFails("permission denied", () -> runWith.apply(login + "etcd:/other/"));
        assertFails(
            "invalid user ID or password",
            () -> runWith.apply(login.replace("secret", "wrong") + "etcd:/app/"));
        try (var context = runWith.apply(login + "etcd:/app/,optional:etcd:/other/,etcd:/team/")) {
          assertEquals(Health.up().build(), health(context));
          put(root, "/app/pool/max-size", "5", "/other/denied", "1", "/team/pool/name", "n");
          assertEquals(
              Set.of("pool.max-size", "pool.name"),
              context.getBean(TestApplication.class).nextEvent().names());
        }
      }
    }
  }

  private static void enableAuth(Auth auth) {
    for (ByteSequence name : List.of(bytes("root"), bytes("app"))) {
      auth.roleAdd(name).join();
      auth.userAdd(name, bytes("secret")).join();
      auth.userGrantRole(name, name).join();
    }
    auth.roleGrantPermission(bytes("app"), bytes("/app/"), bytes("/app0"), Permission.Type.READ)
        .join();
    auth.roleGrantPermission(bytes("app"), bytes("/team/"), bytes("/team0"), Permission.Type.READ)
        .join();
    auth.authEnable().join();
  }
}
