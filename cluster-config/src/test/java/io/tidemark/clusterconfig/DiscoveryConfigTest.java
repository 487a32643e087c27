package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the v3 discovery flags and etcd's {@code discovery-config} block. */
final class DiscoveryConfigTest {
  private static final String TOKEN = "--discovery-token=t";
  private static final String ENDPOINTS = "--discovery-endpoints=a:1,http://b_b:2/,https://[::1]:3";

  @TempDir Path directory;

  @Test
  void theTlsFlagsChooseTheSchemeOfEndpointsWithoutOne() {
    assertEquals("[http://a:1, http://b_b:2, https://[::1]:3]", endpoints(TOKEN, ENDPOINTS));
    for (String tls :
        List.of("insecure-transport=false", "insecure-skip-tls-verify", "cacert=ca.pem")) {
      assertEquals(
          "[https://a:1, http://b_b:2, https://[::1]:3]",
          endpoints(TOKEN, ENDPOINTS, "--discovery-" + tls));
    }
  }

  @Test
  void theFileHasEtcdsLayout() throws IOException {
    String yaml =
        """
        initial-cluster-token: unused
        discovery-config:
          token: t
          client:
            endpoints: [a:1]
            dial-timeout: 1000000000
            request-timeout: 2000000000
            keepalive-time: 3000000000
            keepalive-timeout: 4000000000
            secure: {cert: c, key: k, cacert: ca, insecure-skip-tls-verify: true}
            auth: {username: u, password: secret}
        """;
    Path file = Files.writeString(directory.resolve("config.yaml"), yaml);
    ConfigResult.Valid read = ConfigTestUtils.valid(Map.of(), "--config-file=" + file);
    assertEquals(
        new DiscoveryConfig(
            "t",
            List.of(URI.create("https://a:1")),
            Duration.ofSeconds(1),
            Duration.ofSeconds(2),
            Duration.ofSeconds(3),
            Duration.ofSeconds(4),
            true,
            Path.of("c"),
            Path.of("k"),
            Path.of("ca"),
            "u",
            "secret"),
        read.config().discovery());
    assertEquals("t", read.config().bootstrap().token());
    assertEquals(List.of(), read.warnings());
    assertFalse(read.toString().contains("secret"));
  }

  @Test
  void incompleteOrConflictingFlagsAreRejected() {
    String both = "both --discovery-token and --discovery-endpoints must be set";
    assertError(both, TOKEN);
    assertError(both, ENDPOINTS);
    Map.of(
            "--discovery-key=k",
            "both --discovery-cert and --discovery-key must be set",
            "--discovery-request-timeout=0s",
            "invalid value \"0s\" for flag -discovery-request-timeout: must be positive",
            "--initial-cluster=default=http://localhost:2380",
            "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
                + " \"discovery-endpoints\" or \"discovery-srv\"",
            "--initial-cluster-state=existing",
            "discovery URL should not be set when joining existing initial cluster; replace the"
                + " --discovery-* flags with the --initial-cluster that `member add` printed")
        .forEach((flag, error) -> assertError(error, TOKEN, ENDPOINTS, flag));
  }

  @Test
  void incompleteCredentialsAreIgnoredWithAWarning() {
    for (String flag : List.of("--discovery-user=u", "--discovery-password=p")) {
      ConfigResult.Valid read = ConfigTestUtils.valid(Map.of(), TOKEN, ENDPOINTS, flag);
      assertEquals("", Objects.requireNonNull(read.config().discovery()).user());
      assertEquals(
          List.of("--discovery-user and --discovery-password are ignored unless both are set"),
          read.warnings());
    }
  }

  @Test
  void malformedEndpointsAreRejected() {
    for (String endpoint : List.of("", "a", "http://a:1/v3")) {
      assertError(
          "invalid value \"b:2,%s\" for flag -discovery-endpoints: \"%s\" is not HOST:PORT,"
                  .formatted(endpoint, endpoint)
              + " http://HOST:PORT or https://HOST:PORT",
          TOKEN,
          "--discovery-endpoints=b:2," + endpoint);
    }
  }

  private static void assertError(String error, String... args) {
    assertEquals(List.of(error), ConfigTestUtils.errors(args));
  }

  private static String endpoints(String... args) {
    return Objects.requireNonNull(ConfigTestUtils.config(args).discovery()).endpoints().toString();
  }
}
