package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.at;
import static io.tidemark.it.deploy.Commands.find;
import static io.tidemark.it.deploy.Commands.items;
import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;
import static io.tidemark.it.deploy.Commands.strings;
import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.OutputLog;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a release of the Helm chart without Kubernetes. This class does the work of the StatefulSet
 * controller, the kubelet and cert-manager on the objects that {@code helm template} renders. Each
 * new pod has a new address and UID. {@link HelmUpgradeIT} covers what the chart looks up. Confined
 * to one thread.
 */
final class HelmRelease {
  static final Path CHART = Product.repositoryRoot().resolve("deploy/helm/tidemark");
  private static final String DOMAIN = ".db-tidemark-headless.apps.svc.cluster.local";

  private final ContainerImage image;
  private final VirtualNetwork network;
  private final Path directory;
  private final TestCertificateAuthority ca;
  private final StandInApiServer apiServer;
  private final Map<Integer, Pod> pods = new TreeMap<>();

  /** The keys that the record job has added to the ConfigMap. */
  private final Map<String, String> records = new HashMap<>();

  private List<JsonObject> objects = List.of();
  private String recordJob = "";
  private int starts;

  private record Pod(VirtualNetwork.Host host, String uid, JsonObject owner, Running running) {}

  HelmRelease(ContainerImage image, VirtualNetwork network, Path directory) throws IOException {
    this.image = image;
    this.network = network;
    this.directory = directory;
    this.ca = new TestCertificateAuthority(directory.resolve("ca"), "ca");
    this.apiServer = new StandInApiServer(network, ca, secret("account"));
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

  /** Installs or upgrades the release, and waits until all pods are ready and its job has run. */
  void apply(String values) throws IOException {
    applyWithoutWaiting(values);
    awaitReady();
    for (int ordinal = pods.size() - 1; ordinal >= 0; ordinal--) {
      if (!at(pod(ordinal).owner(), "spec.template")
          .equals(at(object("StatefulSet"), "spec.template"))) {
        deletePod(ordinal);
        createPod(ordinal);
        awaitReady(ordinal);
      }
    }
    runRecordJob();
  }

  /** Runs the hook, and creates and deletes pods. It neither rolls pods nor runs the record job. */
  void applyWithoutWaiting(String values) throws IOException {
    List<JsonObject> rendered = render(values);
    if (!objects.isEmpty()) {
      runScaleDownJob(rendered);
    }
    objects = rendered;
    createSecrets();
    scale(at(object("StatefulSet"), "spec.replicas").getAsInt());
  }

  static List<JsonObject> render(String values) {
    return parseYaml(
        run(
            ExternalCommand.of(
                kubernetes("helm"),
                "template",
                "db",
                CHART.toString(),
                "--namespace=apps",
                "--set=" + values)));
  }

  /** Runs the hook of an upgrade to the rendered objects, if they have one. */
  void runScaleDownJob(List<JsonObject> rendered) throws IOException {
    JsonObject hook = job(rendered, "-scale-down");
    if (hook == null) {
      return;
    }
    // The job is retried: removals are rejected for a few seconds after a member has started.
    ExternalCommand job = jobCommand(hook);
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

  /** Runs the hook of a rollback to a revision with these values once. */
  Result runRollbackHook(String values) throws IOException {
    return jobCommand(Objects.requireNonNull(job(render(values), "-scale-down")))
        .run(Commands.TIMEOUT);
  }

  /** Runs the record job, unless it has completed already. */
  void runRecordJob() throws IOException {
    JsonObject job = job(objects, "-record-");
    if (job != null && !string(job, "metadata.name").equals(recordJob)) {
      run(jobCommand(job));
      records.putAll(apiServer.lastPatch());
    }
    recordJob = job == null ? "" : string(job, "metadata.name");
  }

  /** Does what {@code kubectl scale} does. */
  void scale(int replicas) throws IOException {
    assertEquals(
        "Retain",
        string(object("StatefulSet"), "spec.persistentVolumeClaimRetentionPolicy.whenScaled"));
    while (pods.size() > replicas) {
      deletePod(pods.size() - 1);
    }
    while (pods.size() < replicas) {
      createPod(pods.size());
    }
  }

  void createPod(int ordinal) throws IOException {
    VirtualNetwork.Host host = network.addHost(podName(ordinal) + DOMAIN);
    String uid = UUID.randomUUID().toString();
    JsonObject owner = object("StatefulSet");
    for (JsonElement init : items(owner, "spec.template.spec.initContainers")) {
      run(container(host, podName(ordinal), uid, owner, init));
    }
    startContainer(ordinal, host, uid, owner);
  }

  /** Stops the container, and starts it again in the same pod. */
  void restartContainer(int ordinal) throws IOException {
    Pod pod = pod(ordinal);
    pod.running().process().toHandle().destroy();
    awaitExit(ordinal);
    startContainer(ordinal, pod.host(), pod.uid(), pod.owner());
  }

  private void startContainer(int ordinal, VirtualNetwork.Host host, String uid, JsonObject owner)
      throws IOException {
    ExternalCommand command =
        container(host, podName(ordinal), uid, owner, at(owner, "spec.template.spec.containers.0"));
    pods.put(
        ordinal,
        new Pod(host, uid, owner, network.start(podName(ordinal) + "-" + ++starts, command)));
  }

  /** Sends SIGTERM, and asserts that the container exits with 0. */
  void deletePod(int ordinal) throws IOException {
    pod(ordinal).running().process().toHandle().destroy();
    assertEquals(0, awaitExit(ordinal));
    network.removeHost(Objects.requireNonNull(pods.remove(ordinal)).host());
  }

  int awaitExit(int ordinal) {
    Process process = pod(ordinal).running().process();
    Await.until("the exit of " + podName(ordinal), Commands.TIMEOUT, () -> !process.isAlive());
    return process.exitValue();
  }

  OutputLog log(int ordinal) {
    return pod(ordinal).running().output();
  }

  Path volume(int ordinal) {
    return directory.resolve("data-" + podName(ordinal));
  }

  void deleteVolume(int ordinal) {
    Directories.deleteRecursively(volume(ordinal));
  }

  long pid(int ordinal) {
    return pod(ordinal).running().process().pid();
  }

  /** Asserts that every pod waits for the operator instead of creating a cluster. */
  void assertWaitsWithoutData() {
    for (int ordinal : pods.keySet()) {
      log(ordinal)
          .awaitLine("the remedy", line -> line.contains("Helm: bootstrap"), Commands.TIMEOUT);
      assertFalse(Files.exists(volume(ordinal).resolve("data/member")));
    }
  }

  void awaitReady() {
    pods.keySet().forEach(this::awaitReady);
  }

  /** Waits until all three probes of a pod succeed. */
  void awaitReady(int ordinal) {
    Pod pod = pod(ordinal);
    pod.running()
        .output()
        .awaitLine("the ready message", line -> line.contains(READY_LINE), Commands.TIMEOUT);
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

  /** Creates the secrets that do not exist yet. */
  private void createSecrets() throws IOException {
    for (JsonObject object : objects) {
      if (string(object, "kind").equals("Secret")) {
        for (Map.Entry<String, JsonElement> entry : object.getAsJsonObject("data").entrySet()) {
          Path file = secret(string(object, "metadata.name")).resolve(entry.getKey());
          if (!Files.exists(file)) {
            Files.write(file, Base64.getDecoder().decode(entry.getValue().getAsString()));
          }
        }
      }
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

  private ExternalCommand jobCommand(JsonObject job) throws IOException {
    return container(
        network.addHost("job"), "job", "", job, at(job, "spec.template.spec.containers.0"));
  }

  private ExternalCommand container(
      VirtualNetwork.Host host, String podName, String uid, JsonObject owner, JsonElement spec)
      throws IOException {
    JsonElement pod = at(owner, "spec.template.spec");
    Container container =
        new Container(image, host, at(pod, "securityContext.runAsUser").getAsInt());
    environment(spec, Map.of("metadata.name", podName, "metadata.uid", uid))
        .forEach(container::env);
    if (find(pod, "automountServiceAccountToken") == null) {
      container.mount(secret("account"), "/var/run/secrets/kubernetes.io/serviceaccount", false);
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

  private Map<String, String> environment(JsonElement spec, Map<String, String> fields)
      throws IOException {
    Map<String, String> environment = new HashMap<>();
    for (JsonElement source : items(spec, "envFrom")) {
      if (find(source, "configMapRef") != null) {
        environment.putAll(configMap(string(source, "configMapRef.name")));
        continue;
      }
      try (Stream<Path> entries = Files.list(secret(string(source, "secretRef.name")))) {
        for (Path entry : entries.toList()) {
          environment.put(entry.getFileName().toString(), Files.readString(entry));
        }
      }
    }
    for (JsonElement variable : items(spec, "env")) {
      JsonElement reference = find(variable, "valueFrom.configMapKeyRef");
      String value =
          find(variable, "value") != null
              ? string(variable, "value")
              : reference == null
                  ? fields.get(string(variable, "valueFrom.fieldRef.fieldPath"))
                  : configMap(string(reference, "name")).get(string(reference, "key"));
      if (value != null) {
        environment.put(string(variable, "name"), value);
      } else {
        assertEquals("true", string(variable, "valueFrom.configMapKeyRef.optional"));
      }
    }
    return environment;
  }

  private Map<String, String> configMap(String name) {
    Map<String, String> data = new HashMap<>(name.equals("db-tidemark") ? records : Map.of());
    for (JsonObject object : objects) {
      if (string(object, "kind").equals("ConfigMap")
          && string(object, "metadata.name").equals(name)) {
        object
            .getAsJsonObject("data")
            .entrySet()
            .forEach(entry -> data.put(entry.getKey(), entry.getValue().getAsString()));
      }
    }
    return data;
  }

  private Pod pod(int ordinal) {
    return Objects.requireNonNull(pods.get(ordinal));
  }

  static @Nullable JsonObject job(List<JsonObject> objects, String namePart) {
    return objects.stream()
        .filter(object ->
            string(object, "kind").equals("Job")
                && string(object, "metadata.name").contains(namePart))
        .findFirst()
        .orElse(null);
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
