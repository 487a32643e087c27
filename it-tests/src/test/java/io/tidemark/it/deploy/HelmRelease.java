package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.at;
import static io.tidemark.it.deploy.Commands.find;
import static io.tidemark.it.deploy.Commands.items;
import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;
import static io.tidemark.it.deploy.Commands.strings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Runs a release of the Helm chart without Kubernetes. This class does the work of the StatefulSet
 * controller, the kubelet and cert-manager on the objects that {@code helm template} renders. Each
 * new pod has a new address. Confined to one thread.
 */
final class HelmRelease {
  static final Path CHART = Product.repositoryRoot().resolve("deploy/helm/tidemark");
  private static final String DOMAIN = ".db-tidemark-headless.apps.svc.cluster.local";

  private final ContainerImage image;
  private final VirtualNetwork network;
  private final Path directory;
  private final TestCertificateAuthority ca;
  private final Map<Integer, Pod> pods = new TreeMap<>();
  private List<JsonObject> objects = List.of();

  private record Pod(VirtualNetwork.Host host, Running running) {}

  HelmRelease(ContainerImage image, VirtualNetwork network, Path directory) {
    this.image = image;
    this.network = network;
    this.directory = directory;
    this.ca = new TestCertificateAuthority(directory.resolve("ca"), "ca");
  }

  static String url(int ordinal, int port) {
    return "https://" + podName(ordinal) + DOMAIN + ":" + port;
  }

  static String podName(int ordinal) {
    return "db-tidemark-" + ordinal;
  }

  /** Returns the directory of a secret, with one file for each key. */
  Path secret(String name) throws IOException {
    return Files.createDirectories(directory.resolve("secret-" + name));
  }

  /** Installs or upgrades the release, and waits until all pods are ready. */
  void apply(String values) throws IOException {
    JsonElement oldTemplate = objects.isEmpty() ? null : at(object("StatefulSet"), "spec.template");
    objects =
        parseYaml(
            run(
                ExternalCommand.of(
                    kubernetes("helm"),
                    "template",
                    "db",
                    CHART.toString(),
                    "--namespace=apps",
                    "--set=" + values)));
    if (oldTemplate == null) {
      issueCertificates();
    } else {
      // The job is retried: removals are rejected for a few seconds after a member has started.
      ExternalCommand job = container(network.addHost("job"), "job", object("Job"));
      Await.until(
          "the scale-down job",
          Commands.TIMEOUT,
          () -> {
            Result result = job.run(Commands.TIMEOUT);
            assertTrue(
                result.exitCode() == 0 || result.err().contains("unhealthy cluster"),
                result::describe);
            return result.exitCode() == 0;
          });
    }
    int replicas = at(object("StatefulSet"), "spec.replicas").getAsInt();
    List<Integer> oldPods = List.copyOf(pods.keySet());
    for (int ordinal = 0; ordinal < Math.max(replicas, oldPods.size()); ordinal++) {
      if (ordinal >= replicas) {
        deletePod(ordinal);
        deleteVolume(ordinal);
      } else if (!pods.containsKey(ordinal)) {
        createPod(ordinal);
      }
    }
    pods.keySet().forEach(this::awaitReady);
    if (oldTemplate != null && !oldTemplate.equals(at(object("StatefulSet"), "spec.template"))) {
      for (int ordinal = Math.min(replicas, oldPods.size()) - 1; ordinal >= 0; ordinal--) {
        deletePod(ordinal);
        createPod(ordinal);
        awaitReady(ordinal);
      }
    }
  }

  /** Deletes the pods and their volumes. The secrets remain. */
  void uninstall() throws IOException {
    for (int ordinal : List.copyOf(pods.keySet())) {
      deletePod(ordinal);
      deleteVolume(ordinal);
    }
    objects = List.of();
  }

  void createPod(int ordinal) throws IOException {
    VirtualNetwork.Host host = network.addHost(podName(ordinal) + DOMAIN);
    pods.put(
        ordinal,
        new Pod(
            host,
            network.start(
                podName(ordinal), container(host, podName(ordinal), object("StatefulSet")))));
  }

  /** Sends SIGTERM, and asserts that the container exits with 0. */
  void deletePod(int ordinal) throws IOException {
    Pod pod = Objects.requireNonNull(pods.remove(ordinal));
    pod.running().process().toHandle().destroy();
    assertEquals(0, pod.running().process().onExit().join().exitValue());
    network.removeHost(pod.host());
  }

  void deleteVolume(int ordinal) {
    Directories.deleteRecursively(directory.resolve("data-" + podName(ordinal)));
  }

  long pid(int ordinal) {
    return Objects.requireNonNull(pods.get(ordinal)).running().process().pid();
  }

  /** Waits until all three probes of a pod succeed. */
  void awaitReady(int ordinal) {
    Pod pod = Objects.requireNonNull(pods.get(ordinal));
    pod.running()
        .output()
        .awaitLine(
            "the ready message",
            line -> line.contains("ready to serve client requests"),
            Commands.TIMEOUT);
    JsonElement container = at(object("StatefulSet"), "spec.template.spec.containers.0");
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      String port =
          string(
              named(items(container, "ports"), string(container, probe + ".httpGet.port")),
              "containerPort");
      String url =
          "http://"
              + pod.host().address()
              + ":"
              + port
              + string(container, probe + ".httpGet.path");
      ExternalCommand curl =
          pod.host().command("curl", "--fail", "--noproxy", "*", "--max-time", "10", url);
      Await.until(
          probe + " of " + podName(ordinal),
          Commands.TIMEOUT,
          () -> curl.run(Commands.TIMEOUT).exitCode() == 0);
    }
  }

  private void issueCertificates() throws IOException {
    for (JsonObject object : objects) {
      if (string(object, "kind").equals("Certificate")
          && !Files.exists(secret(string(object, "spec.secretName")).resolve("tls.key"))) {
        TestCertificateAuthority.Identity identity =
            ca.issue(
                string(object, "spec.commonName"),
                strings(object, "spec.dnsNames").toArray(String[]::new));
        Path secret = secret(string(object, "spec.secretName"));
        Files.copy(ca.certificate(), secret.resolve("ca.crt"));
        Files.copy(identity.certificate(), secret.resolve("tls.crt"));
        Files.copy(identity.key(), secret.resolve("tls.key"));
      }
    }
  }

  private ExternalCommand container(VirtualNetwork.Host host, String podName, JsonObject owner)
      throws IOException {
    JsonElement pod = at(owner, "spec.template.spec");
    JsonElement spec = at(pod, "containers.0");
    Container container =
        new Container(image, host, at(pod, "securityContext.runAsUser").getAsInt());
    for (JsonElement source : items(spec, "envFrom")) {
      try (Stream<Path> entries = Files.list(secret(string(source, "secretRef.name")))) {
        for (Path entry : entries.toList()) {
          container.env(entry.getFileName().toString(), Files.readString(entry));
        }
      }
    }
    for (JsonElement variable : items(spec, "env")) {
      container.env(string(variable, "name"), value(variable, podName));
    }
    for (JsonElement mount : items(spec, "volumeMounts")) {
      String name = string(mount, "name");
      JsonElement secret =
          name.equals("data") ? null : find(named(items(pod, "volumes"), name), "secret");
      Path source =
          secret == null
              ? Container.volume(directory.resolve(name + "-" + podName))
              : secret(string(secret, "secretName"));
      container.mount(source, string(mount, "mountPath"), secret == null);
    }
    return container.command(spec);
  }

  private String value(JsonElement variable, String podName) {
    JsonElement configMap = find(variable, "valueFrom.configMapKeyRef");
    if (configMap != null) {
      return string(object("ConfigMap"), "data." + string(configMap, "key"));
    }
    assertEquals("metadata.name", string(variable, "valueFrom.fieldRef.fieldPath"));
    return podName;
  }

  private JsonObject object(String kind) {
    return objects.stream()
        .filter(object -> string(object, "kind").equals(kind))
        .findFirst()
        .orElseThrow();
  }

  private static JsonElement named(List<JsonElement> items, String name) {
    return items.stream()
        .filter(item -> string(item, "name").equals(name))
        .findFirst()
        .orElseThrow();
  }
}
