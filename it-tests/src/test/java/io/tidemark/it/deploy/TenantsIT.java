package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.TIMEOUT;
import static io.tidemark.it.deploy.Commands.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.CodeBlock;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Share a cluster" with two real API servers, whose quotas nearly fill the store. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class TenantsIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  private ExternalCommand root = ExternalCommand.of("false");

  @Test
  void aTenantThatFillsItsQuotaStopsOnlyItself() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no such quotas");
    TestCertificateAuthority ca = new TestCertificateAuthority(directory.resolve("ca"), "ca");
    int port = startMember(ca);
    ExternalCommand blue = addTenant("blue", ca, port);
    ExternalCommand green = addTenant("green", ca, port);
    run(green.withArgs("create", "configmap", "precious", "--from-literal=color=green"));
    String beforeDeletion = Instant.now().toString();
    run(green.withArgs("delete", "configmap", "precious"));
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Integer> greenWrites =
        CompletableFuture.supplyAsync(() -> writeUntil(done, green));

    try {
      fillAndRecover(blue, "size", i -> configMap("large-" + i, i));
      fillAndRecover(blue, "churn", i -> configMap("busy", i));
    } finally {
      done.set(true);
    }
    assertTrue(greenWrites.join() > 0);
    assertEquals("", ctl("tidemarkctl alarm list"));

    assertTrue(
        shell("tidemarkctl get /green/ --at " + beforeDeletion).run(TIMEOUT).exitCode() != 0);
    ctl(
        "tidemarkctl revert --prefix /green/ --deleted --exclude /green/events/ --exclude /green/masterleases/"
            + " --from-backup archive --plan-dir plans --to-time "
            + beforeDeletion);
    assertEquals(
        "green",
        run(green.withArgs("get", "configmap", "precious", "--output=jsonpath={.data.color}")));
  }

  /** Returns the port for the tenants. */
  private int startMember(TestCertificateAuthority ca) {
    TestCertificateAuthority.Identity server = ca.issue("server");
    int port = PortAllocator.allocate();
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(1)
                .flags(
                    "--bcrypt-cost=4",
                    "--quota-backend-bytes=" + (17 << 20),
                    "--backup-url=" + directory.resolve("archive"),
                    "--backup-interval=200ms",
                    "--cert-file=" + server.certificate(),
                    "--key-file=" + server.key(),
                    "--trusted-ca-file=" + ca.certificate(),
                    "--client-cert-auth")
                .start(spec ->
                    spec.withFlags(
                        "--listen-client-urls=%s,https://127.0.0.1:%s"
                            .formatted(spec.clientUrl(), port))));
    root =
        ExternalCommand.of("bash", "-ec")
            .inDirectory(directory)
            .env(
                Map.of(
                    "PATH",
                    Product.installation().resolve("bin") + ":" + System.getenv("PATH"),
                    "TIDEMARKCTL_ENDPOINTS",
                    cluster.endpoint(0)));
    ctl(
        "tidemarkctl user add root:p; tidemarkctl user grant-role root root; tidemarkctl auth enable");
    root = root.env(Map.of("TIDEMARKCTL_USER", "root:p"));
    return port;
  }

  private ExternalCommand shell(String script) {
    return root.withArgs(script);
  }

  private String ctl(String script) {
    return run(shell(script));
  }

  /** Runs the guide's commands with a smaller quota, and returns the tenant's kubectl. */
  private ExternalCommand addTenant(String name, TestCertificateAuthority ca, int port)
      throws IOException {
    String guide = Files.readString(Product.repositoryRoot().resolve("docs/guides/tenants.md"));
    for (CodeBlock block : CodeBlock.parse(guide)) {
      ctl(block.script().replace("blue", name).replace("400MiB", "8MiB"));
    }
    TestCertificateAuthority.Identity identity = ca.issue(name);
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--etcd-servers=https://127.0.0.1:" + port, "--etcd-cafile=" + ca.certificate()));
    String documented =
        guide.lines().filter(line -> line.startsWith("--etcd-prefix")).findFirst().orElseThrow();
    for (String flag : documented.split(" ", -1)) {
      flags.add(
          flag.replace("blue.crt", identity.certificate().toString())
              .replace("blue.key", identity.key().toString())
              .replace("=/blue", "=/" + name));
    }
    return new KubeControlPlane(clusters, Files.createDirectory(directory.resolve(name)), flags)
        .kubectl;
  }

  /** Returns the number of writes, none of which may fail. */
  private static int writeUntil(AtomicBoolean done, ExternalCommand kubectl) {
    int writes = 0;
    while (!done.get()) {
      run(kubectl.withArgs("create", "configmap", "small-" + writes++));
    }
    return writes;
  }

  private void fillAndRecover(ExternalCommand kubectl, String name, IntFunction<String> object) {
    // Its deletion is an update, and then waits for the finalizer.
    run(
        apply(
            kubectl,
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, finalizers: [example.com/wait]}}"
                .formatted(name)));
    Result rejected =
        IntStream.range(0, 100)
            .mapToObj(i -> apply(kubectl, object.apply(i)).run(TIMEOUT))
            .filter(result -> result.exitCode() != 0)
            .findFirst()
            .orElseThrow();
    assertTrue(rejected.err().contains("quota of a prefix exceeded"), rejected::describe);
    // The last large write has left room for small ones. Nothing but the headroom may remain.
    ctl(
        "tidemarkctl quota set /blue/ --bytes "
            + number("tidemarkctl quota list /blue/ -w json", "used_bytes"));

    run(kubectl.withArgs("delete", "configmap", "--all", "--wait=false"));
    run(
        kubectl.withArgs(
            "patch", "configmap", name, "--patch={\"metadata\":{\"finalizers\":null}}"));
    assertEquals("", run(kubectl.withArgs("get", "configmap", "--output=name")));
    assertTrue(apply(kubectl, object.apply(0)).run(TIMEOUT).exitCode() != 0);

    ctl("tidemarkctl compaction " + number("tidemarkctl get none -w json", "revision"));
    Await.until(
        "the room to return",
        TIMEOUT,
        () -> apply(kubectl, object.apply(0)).run(TIMEOUT).exitCode() == 0);
    ctl("tidemarkctl quota set /blue/ --bytes 8MiB");
  }

  /** Returns a field of the first quota, or else of the header. */
  private long number(String command, String field) {
    var response = JsonParser.parseString(ctl(command)).getAsJsonObject();
    var holder =
        response.has("quotas") ? response.getAsJsonArray("quotas").get(0) : response.get("header");
    return holder.getAsJsonObject().get(field).getAsLong();
  }

  private static ExternalCommand apply(ExternalCommand kubectl, String object) {
    return kubectl
        .withArgs("apply", "--server-side", "--validate=false", "--filename=-")
        .withInput("---\n" + object);
  }

  private static String configMap(String name, int version) {
    return "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {text: %s}}"
        .formatted(name, "x".repeat(300_000) + version);
  }
}
