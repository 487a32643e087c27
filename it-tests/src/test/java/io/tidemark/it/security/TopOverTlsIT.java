package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code tidemarkctl top} against three members that require client certificates and
 * authentication.
 */
@Tag("security")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TopOverTlsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @TempDir static Path directory;

  private static TestCertificateAuthority ca;
  private static TestCertificateAuthority.Identity operator;
  private static ProcessCluster cluster;
  private static List<String> endpoints;

  /**
   * Starts members that listen on a plaintext port for the test harness and advertise a TLS port.
   */
  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    ca = new TestCertificateAuthority(directory.resolve("ca"), "test-ca");
    operator = ca.issue("operator");
    TestCertificateAuthority.Identity server = ca.issue("server");
    endpoints =
        PortAllocator.allocate(3).stream().map(port -> "https://127.0.0.1:" + port).toList();
    Iterator<String> urls = endpoints.iterator();
    ClusterSpec clusterSpec =
        ClusterSpec.of(3)
            .flags(
                "--bcrypt-cost=4",
                "--cert-file=" + server.certificate(),
                "--key-file=" + server.key(),
                "--trusted-ca-file=" + ca.certificate(),
                "--client-cert-auth");
    cluster =
        CLUSTERS.register(
            ClustersExtension.embedded(clusterSpec)
                .start(spec -> withClientUrl(spec, urls.next())));
    MemberClient client = cluster.client(0);
    AuthFixtures.addUser(client, "root", "root");
    AuthFixtures.addUser(client, "viewer");
    AuthFixtures.addUser(client, "operator");
    AuthFixtures.enableAuth(client);
  }

  private static MemberSpec withClientUrl(MemberSpec spec, String url) {
    return spec.withFlags(
        "--listen-client-urls=" + spec.clientUrl() + "," + url, "--advertise-client-urls=" + url);
  }

  private static TidemarkctlRunner top(String... args) {
    return TidemarkctlRunner.of("--cert=" + operator.certificate(), "--key=" + operator.key())
        .with("--command-timeout=30s")
        .with(args)
        .with("top", "--once", "--interval=200ms", "-w", "json");
  }

  private static String allEndpointsFlag() {
    return "--endpoints=" + String.join(",", endpoints);
  }

  private static String cacertFlag() {
    return "--cacert=" + ca.certificate();
  }

  private static List<JsonObject> runForRows(int code, TidemarkctlRunner command) {
    Result result = command.run();
    assertEquals(code, result.exitCode(), result::describe);
    List<JsonObject> rows = new ArrayList<>();
    for (JsonElement row :
        JsonParser.parseString(result.out()).getAsJsonObject().getAsJsonArray("members")) {
      rows.add(row.getAsJsonObject());
    }
    return rows;
  }

  private static List<String> column(List<JsonObject> members, String name) {
    return members.stream().map(member -> member.get(name).getAsString()).toList();
  }

  /**
   * Asserts that the row has the fields that {@code top} can only get from the member's HTTP
   * endpoint.
   */
  private static void assertHasMetrics(JsonObject member) {
    for (String name : List.of("lag_entries", "writes_per_second", "reads_per_second")) {
      assertTrue(member.get(name).getAsDouble() >= 0, member::toString);
    }
    assertEquals(0, member.getAsJsonObject("watchers").get("victims").getAsInt());
    assertEquals(0, member.getAsJsonArray("errors").size(), member::toString);
  }

  @Test
  @Order(1)
  void everyMemberIsShown() {
    List<JsonObject> rows =
        runForRows(
            0,
            top(cacertFlag(), "--user=viewer:viewer", "--endpoints=" + endpoints.get(0))
                .with("--cluster"));
    assertEquals(Set.copyOf(endpoints), Set.copyOf(column(rows, "endpoint")));
    assertEquals(
        List.of("follower", "follower", "leader"), column(rows, "role").stream().sorted().toList());
    rows.forEach(TopOverTlsIT::assertHasMetrics);
  }

  /**
   * The client certificate's common name identifies the user. Without {@code --cacert}, the
   * connection succeeds only if server verification is skipped.
   */
  @Test
  @Order(1)
  void untrustedServerNeedsSkipVerify() {
    String endpointFlag = "--endpoints=" + endpoints.get(1);
    assertHasMetrics(runForRows(0, top("--insecure-skip-tls-verify", endpointFlag)).get(0));
    JsonObject untrusted = runForRows(1, top(endpointFlag)).get(0);
    assertEquals("down", untrusted.get("role").getAsString());
  }

  @Test
  @Order(1)
  void reportsWrongPasswordForEveryMember() {
    List<JsonObject> rows =
        runForRows(1, top(cacertFlag(), "--user=viewer:wrong", allEndpointsFlag()));
    assertEquals(List.of("down", "down", "down"), column(rows, "role"));
    for (JsonObject row : rows) {
      assertEquals(
          "[\"etcdserver: authentication failed, invalid user ID or password\"]",
          row.getAsJsonArray("errors").toString());
    }
  }

  @Test
  @Order(1)
  void endpointStatusShowsLag() {
    Result result =
        ExternalCommand.of(Product.script("tidemarkctl").toString())
            .withArgs("--cert=" + operator.certificate(), "--key=" + operator.key(), cacertFlag())
            .withArgs("--user=viewer:viewer", allEndpointsFlag(), "endpoint", "status")
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    List<String> lines = result.out().lines().toList();
    assertEquals(3, lines.size(), result::describe);
    for (String line : lines) {
      assertTrue(line.matches("https://.*, \\d+, [0-9.]+(ms|s|µs)"), line);
    }
  }

  /**
   * A failure to authenticate with the stopped member must not affect the rows of the other
   * members.
   */
  @Test
  @Order(2)
  void showsStoppedMemberAsDown() {
    TidemarkctlRunner top = top(cacertFlag(), "--user=viewer:viewer", allEndpointsFlag());
    int killed = column(runForRows(0, top), "role").indexOf("follower");
    cluster.kill(killed);
    List<JsonObject> rows =
        runForRows(0, top(cacertFlag(), "--user=viewer:viewer", allEndpointsFlag()));
    assertEquals(endpoints, column(rows, "endpoint"));
    for (int i = 0; i < 3; i++) {
      if (i == killed) {
        assertEquals("down", rows.get(i).get("role").getAsString());
      } else {
        assertHasMetrics(rows.get(i));
      }
    }
  }
}
