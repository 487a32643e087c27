package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.find;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.OutputLog;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the chart's rollouts with the real StatefulSet and disruption controllers. The test reports
 * the status of the pods in the kubelet's place.
 */
@Tag("operations")
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class HelmRolloutIT {
  private static final String CHART = HelmRelease.CHART.toString();
  private static final String SET = "statefulset/db-tidemark";

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final AtomicInteger readyzStatus = new AtomicInteger(200);

  @SuppressWarnings("NullAway.Init") // set by start()
  private KubeControlPlane kubernetes;

  private int metricsPort;

  @BeforeEach
  void start() throws IOException {
    kubernetes = new KubeControlPlane(clustersExtension, directory);
    kubernetes.startControllers("statefulset,disruption,serviceaccount");
    HttpServer members =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    members.createContext(
        "/readyz",
        exchange -> {
          exchange.sendResponseHeaders(readyzStatus.get(), -1);
          exchange.close();
        });
    members.start();
    clustersExtension.register(() -> members.stop(0));
    metricsPort = members.getAddress().getPort();
  }

  @Test
  void replacesEveryPodButNeverOneThatTheQuorumNeeds() throws IOException {
    helm("install", "db", CHART);
    IntStream.range(0, 3).forEach(ordinal -> report(ordinal, true));
    OutputLog log = startRollout();

    // A pod is down before the upgrade.
    report(0, false);
    List<String> uids = uids();
    helm("upgrade", "db", CHART, "--set=podAnnotations.changed=now");
    awaitUpdated(0);
    awaitLog(log, "pod 0 is updated and pending");
    assertEquals(uids.subList(1, 3), uids().subList(1, 3));

    // A member is down, and Kubernetes has not noticed yet.
    readyzStatus.set(503);
    report(0, true);
    awaitLog(log, "waiting for 200 OK from /readyz");
    assertEquals(uids.subList(1, 3), uids().subList(1, 3));
    readyzStatus.set(200);
    awaitUpdated(2);

    // A pod goes down during the rollout.
    report(0, false);
    report(2, true);
    awaitLog(log, "unready, pod 1 is outdated and ready, pod 2 is updated and ready");
    assertEquals(uids.get(1), uids().get(1));
    report(0, true);
    completeRollout(1);

    kubectl("rollout", "restart", SET);
    completeRollout(2, 1, 0);

    // The rollback of a broken template replaces only the broken pod.
    uids = uids();
    helm("upgrade", "db", CHART, "--reuse-values", "--set=image.tag=missing");
    awaitUpdated(2);
    helm("rollback", "db", "--no-hooks");
    completeRollout(2);
    assertEquals(uids.subList(0, 2), uids().subList(0, 2));

    // No member starts with the settings from before a stop.
    helm("upgrade", "db", CHART, "--set=replicas=0");
    kubectl("wait", "--timeout=2m", "--for=delete", "pod", "--all");
    assertNotNull(find(get(SET), "spec.template.spec.schedulingGates"));
    helm("upgrade", "db", CHART, "--set=replicas=3,tls.peerSecret=other");
    for (int ordinal = 0; ordinal < 3; ordinal++) {
      awaitUpdated(ordinal);
      assertNull(find(pod(ordinal), "spec.schedulingGates"));
    }
  }

  private OutputLog startRollout() throws IOException {
    List<String> command =
        Commands.strings(
            get("deployment/db-tidemark-rollout"), "spec.template.spec.containers.0.command");
    ExternalCommand rollout =
        kubernetes
            .tidemarkctl("db-tidemark-rollout", command.get(1))
            .withArgs("--metrics-port=" + metricsPort)
            .withArgs(command.stream().skip(2).toArray(String[]::new));
    return clustersExtension.register(rollout.start(directory.resolve("rollout.log"))).output();
  }

  /** Asserts that exactly these pods are replaced, each only after the one before it is ready. */
  private void completeRollout(int... ordinals) {
    for (int ordinal : ordinals) {
      awaitUpdated(ordinal);
      for (int other = 0; other < 3; other++) {
        assertEquals(other == ordinal ? "Pending" : "Running", string(pod(other), "status.phase"));
      }
      report(ordinal, true);
    }
    kubectl("wait", "--timeout=2m", SET, "--for=jsonpath={.status.updatedReplicas}=3");
    kubectl("rollout", "status", SET);
  }

  private void awaitUpdated(int ordinal) {
    String generation = string(get(SET), "metadata.generation");
    kubectl(
        "wait", "--timeout=2m", SET, "--for=jsonpath={.status.observedGeneration}=" + generation);
    String selector = "controller-revision-hash=" + string(get(SET), "status.updateRevision");
    Await.until(
        "the update of pod " + ordinal,
        Commands.TIMEOUT,
        () ->
            kubectl("get", "pods", "--output=name", "--selector=" + selector)
                .contains(HelmRelease.podName(ordinal)));
  }

  private void report(int ordinal, boolean ready) {
    String status =
        """
        {"status": {"phase": "Running", "podIP": "127.0.0.1",
         "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}
        """
            .formatted(ready ? "True" : "False");
    String pod = "pod/" + HelmRelease.podName(ordinal);
    kubectl("wait", "--timeout=2m", "--for=create", pod);
    kubectl("patch", pod, "--subresource=status", "--type=merge", "--patch=" + status);
  }

  private static void awaitLog(OutputLog log, String text) {
    log.awaitLine(text, line -> line.contains(text), Commands.TIMEOUT);
  }

  private List<String> uids() {
    return IntStream.range(0, 3).mapToObj(ordinal -> string(pod(ordinal), "metadata.uid")).toList();
  }

  private JsonElement pod(int ordinal) {
    return get("pod/" + HelmRelease.podName(ordinal));
  }

  private JsonElement get(String object) {
    return JsonParser.parseString(kubectl("get", object, "--output=json"));
  }

  private String kubectl(String... args) {
    return run(kubernetes.kubectl.withArgs(args));
  }

  private void helm(String... args) {
    run(kubernetes.helm.withArgs(args));
  }
}
