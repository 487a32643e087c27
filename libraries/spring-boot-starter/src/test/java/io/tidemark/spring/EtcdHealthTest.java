package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import io.tidemark.testkit.TidemarkMember;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

/** Checks a cluster of three members with authentication, as a user who may read nothing. */
@Timeout(120)
@Tag("slow")
class EtcdHealthTest {
  @RegisterExtension
  static final TidemarkClusterExtension extension =
      new TidemarkClusterExtension(
          TidemarkCluster.builder().withNodes(3).withAdditionalArgs("--bcrypt-cost=4"));

  /** Shorter than a member's request timeout, after which jetcd would try the next member. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Health UP = Health.up().build();

  @BeforeAll
  static void enableAuth() {
    try (Client client = Client.builder().endpoints(extension.clientEndpoints()).build()) {
      Auth auth = client.getAuthClient();
      for (String user : List.of("root", "app")) {
        ByteSequence name = ByteSequence.from(user, StandardCharsets.UTF_8);
        auth.roleAdd(name).join();
        auth.userAdd(name, name).join();
        auth.userGrantRole(name, name).join();
      }
      auth.authEnable().join();
    }
  }

  @AfterEach
  void repair() {
    extension.cluster().members().forEach(TidemarkMember::resume);
    extension.cluster().heal();
    extension.cluster().start();
  }

  @ParameterizedTest
  @ValueSource(strings = {"frozen", "isolated", "killed"})
  void isUpWithOneBadMember(String fault) {
    TidemarkCluster cluster = extension.cluster();
    EtcdHealth health = new EtcdHealth(TIMEOUT);
    try (Client connected = Probe.builder(cluster.clientEndpoints()).build();
        Client waiting = Probe.builder(cluster.clientEndpoints()).waitForReady(true).build()) {
      assertEquals(UP, new EtcdHealth(Duration.ofMinutes(1)).check(connected));
      TidemarkMember follower = cluster.member((cluster.awaitLeader().index() + 1) % 3);
      switch (fault) {
        case "frozen" -> follower.pause();
        case "isolated" -> cluster.isolate(follower);
        default -> follower.kill();
      }
      for (int i = 0; i < 4; i++) {
        assertEquals(UP, health.check(connected));
        assertEquals(UP, health.check(waiting));
      }
    }
  }

  @Test
  void isDownWithoutAQuorum() {
    TidemarkCluster cluster = extension.cluster();
    try (Client client = Probe.builder(cluster.clientEndpoints()).build()) {
      EtcdHealth health = new EtcdHealth(Duration.ofMinutes(1));
      assertEquals(UP, health.check(client));
      cluster.member(0).pause();
      cluster.member(1).pause();
      assertEquals(Status.DOWN, new EtcdHealth(Duration.ofMillis(300)).check(client).getStatus());
      repair();
      assertEquals(UP, health.check(client));
    }
  }

  @Test
  void callsThatWaitForAConnectionDoNotPileUp() {
    AtomicInteger calls = new AtomicInteger();
    ClientInterceptor counter =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            calls.incrementAndGet();
            return next.newCall(method, options);
          }
        };
    try (Client client =
        Client.builder()
            .endpoints("http://127.0.0.1:1")
            .interceptor(counter)
            .retryMaxAttempts(0)
            .build()) {
      EtcdHealth health = new EtcdHealth(Duration.ofMillis(2));
      for (int i = 0; i < 300; i++) {
        assertEquals(Map.of("error", "no response within 2 ms"), health.check(client).getDetails());
      }
      assertTrue(calls.get() < 70, calls + " calls");
    }
  }

  /** Needs another JVM, because a JVM chooses its hosts file once. */
  @Test
  void triesAllAddressesOfAName(@TempDir Path directory) throws IOException, InterruptedException {
    Path hosts =
        Files.writeString(directory.resolve("hosts"), "127.0.0.2 etcd\n127.0.0.1 etcd localhost\n");
    Process probe =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Probe.class.getName(),
                "unknown:1",
                "[::1]:1",
                "etcd:" + extension.clientEndpoints().get(0).getPort())
            .redirectErrorStream(true)
            .start();
    String output = new String(probe.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, probe.waitFor(), output);
  }

  static final class Probe {
    private Probe() {}

    static ClientBuilder builder(List<?> endpoints) {
      List<String> urls = endpoints.stream().map(Object::toString).toList();
      return new EtcdProperties(
              urls, "app", "app", TIMEOUT, new EtcdProperties.Tls(null, null, null))
          .clientBuilder();
    }

    public static void main(String[] endpoints) {
      try (Client client = builder(List.of(endpoints)).build()) {
        assertEquals(UP, new EtcdHealth(Duration.ofMinutes(1)).check(client));
      }
    }
  }
}
