package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.at;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;
import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.hash.Hashing;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the container image, alone and as the compose file runs it. */
@Tag("operations")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class ImageIT {
  private static final int ANY_UID = 54321;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private VirtualNetwork network;
  private ContainerImage image;

  @BeforeEach
  @Timeout(value = 10, unit = TimeUnit.MINUTES) // may build the image
  void createNetwork() throws IOException {
    network = clustersExtension.register(new VirtualNetwork(directory));
    image = ContainerImage.get();
  }

  @Test
  void etcdsRestoreRunbookWorksAsAnyUserOnAReadOnlyRoot() throws IOException {
    Path volume = Container.volume(directory.resolve("volume"));
    Container container =
        new Container(image, network.addHost("etcd"), ANY_UID)
            .mount(volume, "/var/lib/etcd", true)
            .env(
                "TIDEMARK_JVM_FLAGS",
                MemberProcess.JVM_FLAGS + " -XX:AOTMode=on") // fails unless the cache fits
            .env("ETCD_DATA_DIR", "/var/lib/etcd/first");
    assertEquals(List.of("/usr/local/bin/etcd"), image.command());
    Running first = startMember("first", container.command(image.command().toArray(String[]::new)));
    run(
        container.command(
            "sh",
            "-ec",
            "ETCDCTL_API=3 etcdctl put $'cl\\303\\251' value; etcdctl snapshot save /var/lib/etcd/backup.db"));
    first.process().toHandle().destroy();
    assertEquals(0, first.process().onExit().join().exitValue());

    run(
        container.command(
            "etcdutl",
            "--data-dir",
            "/var/lib/etcd/restored",
            "snapshot",
            "restore",
            "/var/lib/etcd/backup.db"));
    Files.writeString(volume.resolve("etcd.yaml"), "data-dir: /var/lib/etcd/restored\n");
    startMember("restored", container.command("etcd", "--config-file=/var/lib/etcd/etcd.yaml"));
    assertEquals("clé\nvalue\n", run(container.command("etcdctl", "get", "", "--prefix")));
    assertEtcdctlIsEtcds(container);
  }

  /** Exec probes run etcdctl with too little CPU time for a JVM. */
  private static void assertEtcdctlIsEtcds(Container container) throws IOException {
    byte[] reference = Files.readAllBytes(EtcdBinaries.directory().resolve("etcdctl"));
    assertEquals(
        Hashing.sha256().hashBytes(reference) + "  /usr/local/bin/etcdctl\n",
        run(container.command("sha256sum", "/usr/local/bin/etcdctl")));
    String licenses = run(container.command("cat", "/opt/tidemark/THIRD-PARTY-etcdctl.txt"));
    // A Go binary lists the modules that are linked into it.
    List<String> modules =
        Pattern.compile("\n(?:mod|dep)\t(\\S+)\t(\\S+)\t")
            .matcher(new String(reference, ISO_8859_1))
            .results()
            .map(module -> module.group(1) + " " + module.group(2))
            .toList();
    assertTrue(modules.get(0).startsWith("go.etcd.io/etcd/etcdctl/v3 "), modules::toString);
    assertEquals(
        List.of(),
        modules.stream()
            .filter(module -> !licenses.contains("==== " + module + ": LICEN"))
            .toList());
  }

  @Test
  @Tag("long")
  void composeFileRunsThreeMembers() throws IOException {
    JsonObject services =
        parseYaml(Files.readString(Product.repositoryRoot().resolve("deploy/compose.yaml")))
            .get(0)
            .getAsJsonObject("services");
    Map<String, Container> containers = new TreeMap<>();
    for (String name : services.keySet()) {
      JsonElement service = services.get(name);
      String[] volume = string(service, "volumes.0").split(":", -1);
      Container container =
          new Container(image, network.addHost(name), at(service, "user").getAsInt())
              .mount(Container.volume(directory.resolve(volume[0])), volume[1], true);
      at(service, "environment")
          .getAsJsonObject()
          .entrySet()
          .forEach(e -> container.env(e.getKey(), e.getValue().getAsString()));
      network.start(name, container.command(service));
      containers.put(name, container);
    }
    containers.forEach((name, container) -> {
      ExternalCommand check = container.command(string(services, name + ".healthcheck.test.1"));
      Await.until(
          name + " to be healthy",
          Commands.TIMEOUT,
          () -> check.run(Commands.TIMEOUT).exitCode() == 0);
      assertEquals("OK\n", run(container.command("etcdctl", "put", name, "")));
    });
    for (Container container : containers.values()) {
      assertEquals("n1\n\nn2\n\nn3\n\n", run(container.command("etcdctl", "get", "n", "--prefix")));
    }
  }

  @Test
  @Tag("long")
  void twoBuildsWithoutTheAotCacheAreEqual() throws IOException {
    ExternalCommand build =
        ExternalCommand.of(Product.script("package").toString(), "--no-aot-cache", "image");
    run(build);
    Path first = Files.move(ContainerImage.archive(), directory.resolve("first.tar"));
    run(build);
    assertEquals(-1, Files.mismatch(first, ContainerImage.archive()));
  }

  private Running startMember(String name, ExternalCommand command) {
    Running member = network.start(name, command);
    member
        .output()
        .awaitLine("the ready message", line -> line.contains(READY_LINE), Commands.TIMEOUT);
    return member;
  }
}
