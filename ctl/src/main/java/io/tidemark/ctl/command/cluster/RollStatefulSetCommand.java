package io.tidemark.ctl.command.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.cluster.RolloutPolicy.Pod;
import io.tidemark.ctl.command.cluster.RolloutPolicy.State;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code roll-statefulset} command, which replaces the outdated pods of the Helm chart.
 *
 * <p>The StatefulSet controller would delete a healthy pod while one with a lower ordinal is down,
 * so the chart sets a partition above all ordinals. The controller then deletes no pod, and creates
 * missing ones from {@code status.currentRevision}, which this command advances. It writes nothing
 * that Helm or Argo CD owns, and keeps no state that a restart could lose.
 */
@Command(
    name = "roll-statefulset",
    description =
        "Replace the outdated pods of a Kubernetes StatefulSet without losing the quorum, until stopped. The Helm chart runs this.")
public final class RollStatefulSetCommand extends CliCommand implements Callable<Integer> {
  @Mixin KubernetesApi api = new KubernetesApi();

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "Number of members, if the StatefulSet may have fewer replicas.")
  int members;

  @Option(
      names = "--metrics-port",
      paramLabel = "PORT",
      defaultValue = "2381",
      description = "Port on which the pods serve /readyz (default: ${DEFAULT-VALUE}).")
  int metricsPort;

  @Parameters(index = "0", paramLabel = "NAMESPACE/NAME")
  String statefulSet = "";

  private long lastReadyNanos = System.nanoTime();

  @Override
  public Integer call() throws InterruptedException {
    if (!statefulSet.matches("[a-z0-9-]+/[a-z0-9.-]+")) {
      throw CommandException.badArguments("'" + statefulSet + "' is not NAMESPACE/NAME");
    }
    for (String reported = ""; ; ReadinessPoller.awaitNextPoll()) {
      String status;
      try {
        status = step();
      } catch (IOException e) {
        lastReadyNanos = System.nanoTime(); // a pod may have been ready meanwhile
        status = "retrying a request to " + api.server + ", which failed: " + e;
      }
      if (!status.equals(reported)) {
        err().println(status);
        reported = status;
      }
    }
  }

  /** Makes at most one change, and describes the state of the rollout. */
  private String step() throws IOException, InterruptedException {
    String path = "/apis/apps/v1/namespaces/" + statefulSet.replace("/", "/statefulsets/");
    KubernetesObject set = KubernetesObject.parse(api.send("GET", path, ""));
    String revision = set.string("status.updateRevision");
    if (set.number("status.observedGeneration") < set.number("metadata.generation")) {
      return "waiting for the StatefulSet controller";
    }
    if (!set.string("status.currentRevision").equals(revision)) {
      api.send(
          "PATCH", path + "/status", "{\"status\":{\"currentRevision\":\"" + revision + "\"}}");
      lastReadyNanos = System.nanoTime();
      return "rolling out revision " + revision;
    }
    if (set.number("status.updatedReplicas") >= set.number("spec.replicas")) {
      lastReadyNanos = System.nanoTime();
      return "all pods have revision " + revision;
    }
    return replaceNextPod(set);
  }

  private String replaceNextPod(KubernetesObject set) throws IOException, InterruptedException {
    Map<Pod, KubernetesObject> pods = listPods(set);
    if (pods.keySet().stream().anyMatch(Pod::ready)) {
      lastReadyNanos = System.nanoTime();
    }
    int replicas = set.number("spec.replicas");
    Pod next =
        new RolloutPolicy(members, replicas)
            .next(
                List.copyOf(pods.keySet()),
                set.number("status.availableReplicas"),
                Duration.ofNanos(System.nanoTime() - lastReadyNanos))
            .orElse(null);
    if (next == null) {
      return "waiting until the pods of all %d members are available: %s"
          .formatted(Math.max(members, replicas), pods.keySet());
    }
    // Kubernetes needs seconds to notice that a member is down, and a minute for a node.
    for (Map.Entry<Pod, KubernetesObject> other : pods.entrySet()) {
      boolean needed =
          next.state() != State.PENDING && other.getKey().ready() && !other.getKey().equals(next);
      if (needed && !responds(other.getValue())) {
        return "waiting for 200 OK from /readyz on port %d of pod %s"
            .formatted(metricsPort, other.getValue().string("metadata.name"));
      }
    }
    return replace(Objects.requireNonNull(pods.get(next)), next.ready());
  }

  private Map<Pod, KubernetesObject> listPods(KubernetesObject set)
      throws IOException, InterruptedException {
    String selector =
        set.at("spec.selector.matchLabels").getStructValue().getFieldsMap().entrySet().stream()
            .map(label -> label.getKey() + "=" + label.getValue().getStringValue())
            .collect(Collectors.joining(","));
    String path = podsPath() + "?labelSelector=" + URLEncoder.encode(selector, UTF_8);
    List<KubernetesObject> items = KubernetesObject.parse(api.send("GET", path, "")).items("items");
    Map<Pod, KubernetesObject> pods = new LinkedHashMap<>();
    for (int ordinal = 0; ordinal < set.number("spec.replicas"); ordinal++) {
      for (KubernetesObject pod : items) {
        if (pod.string("metadata.name").equals(set.string("metadata.name") + "-" + ordinal)
            && pod.string("metadata.deletionTimestamp").isEmpty()) {
          String revision = pod.string("metadata.labels.controller-revision-hash");
          boolean updated = revision.equals(set.string("status.updateRevision"));
          pods.put(new Pod(ordinal, updated, state(pod)), pod);
        }
      }
    }
    return pods;
  }

  private static State state(KubernetesObject pod) {
    if (pod.items("status.conditions").stream()
        .anyMatch(c -> c.string("type").equals("Ready") && c.string("status").equals("True"))) {
      return State.READY;
    }
    if (pod.string("status.phase").equals("Pending")) {
      return State.PENDING;
    }
    return pod.items("status.containerStatuses").stream()
            .allMatch(c -> c.at("state.running").hasStructValue() && c.number("restartCount") == 0)
        ? State.UNREADY
        : State.FAILING;
  }

  private boolean responds(KubernetesObject pod) {
    String address = pod.string("status.podIP");
    String host = address.contains(":") ? "[" + address + "]" : address;
    return address.isEmpty()
        || ReadinessPoller.isReady(URI.create("http://" + host + ":" + metricsPort + "/readyz"));
  }

  /**
   * Evicts a ready pod, so that the disruption budget orders this with the drain of a node. The
   * budget would keep unready pods during an outage, so those are deleted.
   */
  private String replace(KubernetesObject pod, boolean ready)
      throws IOException, InterruptedException {
    String name = pod.string("metadata.name");
    String options =
        "{\"preconditions\":{\"uid\":\"%s\",\"resourceVersion\":\"%s\"}}"
            .formatted(pod.string("metadata.uid"), pod.string("metadata.resourceVersion"));
    if (!ready) {
      api.send("DELETE", podsPath() + "/" + name, options);
      return "deleted pod " + name + ", which was not ready";
    }
    api.send(
        "POST",
        podsPath() + "/" + name + "/eviction",
        "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"%s\"},\"deleteOptions\":%s}"
            .formatted(name, options));
    return "evicted pod " + name;
  }

  private String podsPath() {
    return "/api/v1/namespaces/" + statefulSet.substring(0, statefulSet.indexOf('/')) + "/pods";
  }
}
