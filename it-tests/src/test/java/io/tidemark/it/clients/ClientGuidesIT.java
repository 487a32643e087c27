package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows each client guide as a reader would: saves its programs, runs its {@code sh} blocks, and
 * compares their output with the {@code text} blocks. A guide has one program for a cluster without
 * security, and one for a cluster with mutual TLS and authentication.
 */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class ClientGuidesIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```(\\w+)\n(.*?)^```$");

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @TempDir static Path pki;

  private static TestCertificateAuthority ca;
  private static int plaintextPort;
  private static int tlsPort;

  @TempDir Path directory;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no watch options");
    plaintextPort = URI.create("//" + CLUSTERS.start(ClusterSpec.of(1)).endpoint(0)).getPort();

    ca = new TestCertificateAuthority(pki, "test-ca");
    TestCertificateAuthority.Identity server = ca.issue("server");
    tlsPort = PortAllocator.allocate();
    ClusterSpec secure =
        ClusterSpec.of(1)
            .flags(
                "--bcrypt-cost=4",
                "--cert-file=" + server.certificate(),
                "--key-file=" + server.key(),
                "--trusted-ca-file=" + ca.certificate(),
                "--client-cert-auth");
    ProcessCluster cluster =
        CLUSTERS.register(
            secure.start(spec ->
                spec.withFlags(
                    "--listen-client-urls=%s,https://127.0.0.1:%d"
                        .formatted(spec.clientUrl(), tlsPort))));
    TidemarkctlRunner ctl = TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0));
    for (String command :
        List.of(
            "user add root:root",
            "user grant-role root root",
            "role add app",
            "role grant-permission --prefix app readwrite /app/",
            "user add app:secret",
            "user grant-role app app",
            "auth enable")) {
      Result result = ctl.with(command.split(" ", -1)).run();
      assertEquals(0, result.exitCode(), result::describe);
    }
  }

  @Test
  void javaGuide() throws IOException {
    follow("guides/java.md", "java", "Example.java");
  }

  @RequiresEtcd37 // which implies that Go is installed
  @Test
  void goGuide() throws IOException {
    follow("guides/go.md", "go", "main.go");
  }

  @Test
  void pythonGuide() throws IOException {
    follow("guides/python.md", "python", "example.py");
  }

  @Test
  void nodeGuide() throws IOException {
    follow("guides/node.md", "js", "example.js");
  }

  private void follow(String page, String language, String file) throws IOException {
    // The certificate names no user, so only the password can authenticate the program.
    TestCertificateAuthority.Identity identity = ca.issue("client-" + language);
    Files.copy(ca.certificate(), directory.resolve("ca.crt"));
    Files.copy(identity.certificate(), directory.resolve("client.crt"));
    Files.copy(identity.key(), directory.resolve("client.key"));

    String text = Files.readString(Product.repositoryRoot().resolve("docs").resolve(page));
    String output = "";
    int outputs = 0;
    for (MatchResult block : CODE_BLOCK.matcher(text).results().toList()) {
      String kind = block.group(1);
      String code = block.group(2);
      if (kind.equals(language)) {
        int port = code.contains("ca.crt") ? tlsPort : plaintextPort;
        Files.writeString(directory.resolve(file), code.replace("2379", String.valueOf(port)));
      } else if (kind.equals("sh")) {
        output = run(code);
      } else if (kind.equals("text")) {
        assertEquals(code, output);
        outputs++;
      }
    }
    assertEquals(2, outputs, "programs whose output was compared");
  }

  private String run(String script) {
    // This JVM's class path has jetcd, and stands in for the jars that Maven copies.
    String classPath = "'" + System.getProperty("java.class.path") + "'";
    Result result =
        ExternalCommand.of("bash", "-euc", script.replace("'lib/*'", classPath))
            .env(
                Map.of(
                    "APP_PASSWORD",
                    "secret",
                    "JDK_JAVA_OPTIONS",
                    "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                    "PATH",
                    System.getenv("PATH") + ":/usr/local/go/bin"))
            .inDirectory(directory)
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }
}
