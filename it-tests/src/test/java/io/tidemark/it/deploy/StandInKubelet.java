package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.at;
import static io.tidemark.it.deploy.Commands.find;
import static io.tidemark.it.deploy.Commands.items;
import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.string;
import static io.tidemark.it.deploy.Commands.strings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Does the part of the kubelet's work that kubeadm depends on: it runs the static pod manifests,
 * probes the pods, and publishes the Node and the mirror pods. etcd runs in the image, and the
 * other components run as processes of the host. Confined to one thread, which calls {@link #sync}.
 */
final class StandInKubelet {
  static final List<String> COMPONENTS =
      List.of("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler");

  /** A pod with this image tag never starts, as if the registry did not have it. */
  static final String MISSING_TAG = "3.7.0-tidemark.0.7.0";

  private static final String PODS = "namespaces/kube-system/pods";

  private final ContainerImage image;
  private final VirtualNetwork network;
  private final VirtualNetwork.Host host;
  private final Path manifests;
  private final Set<String> enabled;
  private final Map<String, Pod> pods = new HashMap<>();
  private int starts;

  private static final class Pod {
    final String manifest;
    final JsonObject object;
    final @Nullable Running running;
    boolean ready;
    boolean published;

    Pod(String manifest, JsonObject object, @Nullable Running running) {
      this.manifest = manifest;
      this.object = object;
      this.running = running;
    }
  }

  /**
   * Creates a kubelet that runs the {@code enabled} components. To save CPU time, the others get
   * only a mirror pod.
   */
  StandInKubelet(
      ContainerImage image,
      VirtualNetwork network,
      VirtualNetwork.Host host,
      Path manifests,
      Set<String> enabled) {
    this.image = image;
    this.network = network;
    this.host = host;
    this.manifests = manifests;
    this.enabled = enabled;
  }

  /**
   * Brings the pods one step closer to the manifests. Fails the test if etcd exits by itself.
   *
   * @param api receives the mirror pods; null if the host is not part of a Kubernetes cluster
   * @return whether every pod is ready and published
   */
  boolean sync(@Nullable KubeApiClient api) {
    for (String component : COMPONENTS) {
      String manifest = read(component);
      Pod pod = pods.get(component);
      if (pod != null && pod.running != null && !pod.running.process().isAlive()) {
        assertNotEquals("etcd", component, pod.running.output().tail());
        pods.remove(component);
      } else if (pod != null && !pod.manifest.equals(manifest)) {
        stop(component);
      }
      if (!manifest.isEmpty() && !manifest.contains(MISSING_TAG)) {
        pod = pods.computeIfAbsent(component, name -> start(name, manifest));
        pod.ready = pod.ready || pod.running == null || probesSucceed(pod.object);
        pod.published = pod.published || (pod.ready && (api == null || publish(api, pod)));
      }
    }
    return pods.values().stream().allMatch(pod -> pod.published);
  }

  Process etcd() {
    return Objects.requireNonNull(Objects.requireNonNull(pods.get("etcd")).running).process();
  }

  /** Sends SIGKILL to etcd. The next {@link #sync} starts it again. */
  void killEtcd() {
    etcd().destroyForcibly().onExit().join();
    pods.remove("etcd");
  }

  /** Returns a container with the volumes of the etcd pod, as for {@code kubectl exec}. */
  Container etcdContainer(JsonElement pod) {
    Container container = new Container(image, host, 0);
    for (JsonElement mount : items(pod, "spec.containers.0.volumeMounts")) {
      for (JsonElement volume : items(pod, "spec.volumes")) {
        if (string(volume, "name").equals(string(mount, "name"))) {
          container.mount(
              Path.of(string(volume, "hostPath.path")), string(mount, "mountPath"), true);
        }
      }
    }
    return container;
  }

  private String read(String component) {
    try {
      return Files.readString(manifests.resolve(component + ".yaml"));
    } catch (NoSuchFileException e) {
      return "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Pod start(String component, String manifest) {
    JsonObject object = parseYaml(manifest).get(0);
    if (!enabled.contains(component)) {
      return new Pod(manifest, object, null);
    }
    JsonElement container = at(object, "spec.containers.0");
    ExternalCommand command =
        component.equals("etcd")
            ? etcdContainer(object).command(container)
            : host.command("env", "-i", kubernetes(component))
                .withArgs(strings(container, "command").stream().skip(1).toArray(String[]::new));
    return new Pod(
        manifest, object, network.start(host.name() + "-" + component + "-" + ++starts, command));
  }

  private void stop(String component) {
    Running running = Objects.requireNonNull(pods.remove(component)).running;
    if (running == null) {
      return;
    }
    if (component.equals("etcd")) {
      running.process().toHandle().destroy();
      assertEquals(0, running.process().onExit().join().exitValue(), running.output()::tail);
    } else {
      // An API server without etcd would use up its grace period.
      running.process().destroyForcibly().onExit().join();
    }
  }

  private boolean probesSucceed(JsonElement pod) {
    JsonElement container = at(pod, "spec.containers.0");
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      JsonElement get = find(container, probe + ".httpGet");
      if (get != null) {
        String url =
            "%s://%s:%s%s"
                .formatted(
                    string(get, "scheme").toLowerCase(Locale.ROOT),
                    string(get, "host"),
                    string(container, "ports.0.containerPort"),
                    string(get, "path"));
        ExternalCommand curl =
            host.command("curl", "--fail", "--insecure", "--noproxy", "*", "--max-time", "2", url);
        if (curl.run(Commands.TIMEOUT).exitCode() != 0) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean publish(KubeApiClient api, Pod pod) {
    String node =
        """
        {"metadata": {"name": "%1$s", "labels": {"kubernetes.io/hostname": "%1$s", "kubernetes.io/os": "linux"}},
         "status": {"capacity": {"pods": "110", "cpu": "8", "memory": "8Gi"}}}
        """
            .formatted(host.name());
    JsonObject mirror = pod.object.deepCopy();
    JsonObject metadata = mirror.getAsJsonObject("metadata");
    String name = string(metadata, "name") + "-" + host.name();
    metadata.addProperty("name", name);
    if (!metadata.has("annotations")) {
      metadata.add("annotations", new JsonObject());
    }
    String hash = Integer.toHexString(pod.manifest.hashCode());
    metadata.getAsJsonObject("annotations").addProperty("kubernetes.io/config.hash", hash);
    metadata.getAsJsonObject("annotations").addProperty("kubernetes.io/config.mirror", hash);
    JsonObject spec = mirror.getAsJsonObject("spec");
    spec.addProperty("nodeName", host.name());
    spec.add("tolerations", JsonParser.parseString("[{\"operator\": \"Exists\"}]"));
    String path = PODS + "/" + name;
    return Set.of(201, 409).contains(api.send("POST", "nodes", node))
        && Set.of(200, 404).contains(api.send("DELETE", path, "{\"gracePeriodSeconds\": 0}"))
        && api.send("POST", PODS, mirror.toString()) == 201
        && api.send("PATCH", path + "/status", "{\"status\": {\"phase\": \"Running\"}}") == 200;
  }
}
