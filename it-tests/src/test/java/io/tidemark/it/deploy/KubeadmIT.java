package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.find;
import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the procedures of {@code docs/guides/kubernetes.md} with the real kubeadm and control plane.
 * A {@link StandInKubelet} runs kubeadm's manifests, and uses the same image for each tag that
 * exists.
 */
@Tag("operations")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class KubeadmIT {
  private static final String TAG = "3.7.0-tidemark.0.6.0";
  private static final String NEXT_TAG = "3.7.0-tidemark.0.10.0";
  private static final String TOKEN = "abcdef.0123456789abcdef";
  private static final String CERTIFICATE_KEY = "ab".repeat(32);
  private static final Duration SYNC_PERIOD = Duration.ofMillis(500);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final List<KubeadmNode> nodes = new ArrayList<>();
  private final List<ConfigMapWriter> writers = new ArrayList<>();
  private VirtualNetwork network;
  private String version;
  private @Nullable KubeApiClient mirrorPodApi;

  @BeforeEach
  void createNetwork() throws IOException {
    version = run(ExternalCommand.of(kubernetes("kubeadm"), "version", "--output=short")).strip();
    network = clustersExtension.register(new VirtualNetwork(directory));
  }

  @Test
  void runsTheEtcdManifestAndRestoresASnapshot() throws IOException {
    KubeadmNode node = addNode("cp1", "etcd");
    createEtcdPod(node);
    awaitPods();
    assertEquals(
        "registry.example/tidemark/etcd:" + TAG,
        string(node.etcdManifest(), "spec.containers.0.image"));
    node.etcdctl("put key saved");
    node.etcdctl("snapshot save /backup/snapshot.db");
    node.stopPods();
    // The Kubernetes documentation passes no flags, so the member's name and peer URL differ.
    node.restore(node);
    node.startPods();
    awaitPods();
    assertEquals("key\nsaved\n", node.etcdctl("get key"));
  }

  @Test
  @Tag("long")
  void controlPlaneLosesNoWriteFromInitToReset() throws IOException {
    KubeadmNode first = addNode("cp1", StandInKubelet.COMPONENTS.toArray(String[]::new));
    KubeApiClient api = init(first, "");
    writers.add(clustersExtension.register(new ConfigMapWriter(api)));
    KubeadmNode second = join(addNode("cp2", "etcd", "kube-apiserver"));
    writers.add(clustersExtension.register(new ConfigMapWriter(client(second))));
    KubeadmNode third = join(addNode("cp3", "etcd"));
    assertAllNodesAreVoters();
    awaitScheduledKubeProxies(api);

    killLeader();
    rollBackFailedUpgrade(third);
    upgrade();
    writers.forEach(ConfigMapWriter::close);
    Map<String, String> acknowledged = new HashMap<>();
    writers.forEach(writer -> acknowledged.putAll(writer.acknowledged()));
    System.out.println(acknowledged.size() + " acknowledged writes");
    assertStored(acknowledged, api);

    first.etcdctl("snapshot save /backup/snapshot.db");
    assertEquals(201, createConfigMap(api, "after-the-snapshot"));
    restoreAll(first);
    assertAllNodesAreVoters();
    assertStored(acknowledged, api);
    assertEquals(201, createConfigMap(api, "after-the-snapshot"));

    reset(third);
    reset(second);
    assertEquals(201, createConfigMap(api, "after-the-reset"));
    assertStored(acknowledged, api);
  }

  @Test
  @Tag("long")
  void eventsGoToASecondCluster() throws IOException {
    KubeadmNode events = addNode("events", "etcd");
    createEtcdPod(events);
    awaitPods();
    // It must not get a mirror pod, or kubeadm would take it for a member of the main cluster.
    nodes.remove(events);
    KubeadmNode main = addNode("cp1", StandInKubelet.COMPONENTS.toArray(String[]::new));
    main.shell(
        "mkdir -p /etc/kubernetes/pki/etcd; cp \"$1\"/ca.* /etc/kubernetes/pki/etcd",
        events.directory.resolve("kubernetes/pki/etcd").toString());
    KubeApiClient api =
        init(
            main,
            "apiServer: {extraArgs: [{name: etcd-servers-overrides, value: '/events#%s'}]}"
                .formatted(events.url(2379)));
    awaitScheduledKubeProxies(api);
    await(
        "the scheduler's event",
        () -> !api.list("events?fieldSelector=reason%3DScheduled").isEmpty());
    assertEquals(201, createConfigMap(api, "main"));

    assertEquals(Set.of(), keys(main, "/registry/events/"));
    assertEquals(
        Set.of("events"),
        keys(events, "/registry/").stream().map(key -> key.split("/", -1)[2]).collect(toSet()));
    assertTrue(keys(main, "/registry/configmaps/").contains("/registry/configmaps/default/main"));

    events.kubelet.killEtcd();
    assertEquals(201, createConfigMap(api, "without-events"));
  }

  private KubeadmNode addNode(String name, String... components) throws IOException {
    KubeadmNode node = new KubeadmNode(network, directory.resolve(name), Set.of(components));
    nodes.add(node);
    return node;
  }

  private String config(KubeadmNode node, String tag, String clusterSettings) {
    return """
    apiVersion: kubeadm.k8s.io/v1beta4
    kind: InitConfiguration
    bootstrapTokens: [{token: %s}]
    certificateKey: %s
    localAPIEndpoint: {advertiseAddress: %s}
    nodeRegistration: {criSocket: "unix:///run/none.sock"}
    ---
    apiVersion: kubelet.config.k8s.io/v1beta1
    kind: KubeletConfiguration
    healthzPort: 0
    ---
    apiVersion: kubeadm.k8s.io/v1beta4
    kind: ClusterConfiguration
    kubernetesVersion: %s
    controlPlaneEndpoint: %3$s:6443
    etcd:
      local:
        imageRepository: registry.example/tidemark
        imageTag: %s
    %s
    """
        .formatted(TOKEN, CERTIFICATE_KEY, node.host.address(), version, tag, clusterSettings);
  }

  private void createEtcdPod(KubeadmNode node) throws IOException {
    for (String name : List.of("ca", "server", "peer", "healthcheck-client")) {
      run(node.kubeadm("init phase certs etcd-" + name, config(node, TAG, "")));
    }
    run(node.kubeadm("init phase etcd local", config(node, TAG, "")));
  }

  private KubeApiClient init(KubeadmNode node, String clusterSettings) throws IOException {
    String config = config(node, TAG, clusterSettings);
    // The kubelet needs its credentials while kubeadm init runs.
    run(node.kubeadm("init phase certs ca", config));
    run(node.kubeadm("init phase kubeconfig super-admin", config));
    KubeApiClient api = client(node);
    mirrorPodApi = api;
    runWithKubelets("init", node.kubeadm("init --upload-certs --skip-phases=preflight", config));
    return api;
  }

  private KubeadmNode join(KubeadmNode node) throws IOException {
    String config =
        """
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: JoinConfiguration
        discovery:
          bootstrapToken: {apiServerEndpoint: "%s:6443", token: %s, unsafeSkipCAVerification: true}
        controlPlane: {certificateKey: %s, localAPIEndpoint: {advertiseAddress: %s}}
        nodeRegistration: {criSocket: "unix:///run/none.sock"}
        """
            .formatted(nodes.get(0).host.address(), TOKEN, CERTIFICATE_KEY, node.host.address());
    runWithKubelets(
        "join-" + node.host.name(),
        node.kubeadm(
            "join --skip-phases=preflight,kubelet-wait-bootstrap,wait-control-plane", config));
    return node;
  }

  private void killLeader() {
    int leader = nodes.indexOf(awaitLeader());
    nodes.get(leader).kubelet.killEtcd();
    // Each API server uses only the member on its own node.
    writers.get(leader == 0 ? 1 : 0).awaitProgress();
    awaitPods();
    writers.forEach(ConfigMapWriter::awaitProgress);
  }

  private KubeadmNode awaitLeader() {
    return Await.value(
        "a leader",
        Commands.TIMEOUT,
        () -> nodes.stream().filter(KubeadmNode::isLeader).findFirst().orElse(null));
  }

  private void rollBackFailedUpgrade(KubeadmNode node) throws IOException {
    setImageTag(StandInKubelet.MISSING_TAG);
    String config =
        """
        apiVersion: kubeadm.k8s.io/v1beta4
        kind: UpgradeConfiguration
        timeouts: {upgradeManifests: 10s}
        """;
    Running kubeadm =
        network.start("rollback", node.kubeadm("upgrade node phase control-plane", config));
    await("kubeadm's rollback", () -> !kubeadm.process().isAlive());
    kubeadm
        .output()
        .awaitLine(
            "the rollback",
            "[upgrade/etcd] Etcd was rolled back and is now available"::equals,
            Commands.TIMEOUT);
    awaitPods();
    assertTrue(string(node.etcdManifest(), "spec.containers.0.image").endsWith(TAG));
    assertEquals(
        "etcd-data\n", node.shell("readlink /etc/kubernetes/tmp/kubeadm-backup-etcd-*/etcd"));
  }

  private void setImageTag(String tag) throws IOException {
    KubeadmNode first = nodes.get(0);
    run(first.kubeadm("init phase upload-config kubeadm", config(first, tag, "")));
  }

  private void upgrade() throws IOException {
    KubeadmNode first = nodes.get(0);
    first.shell(
        "for i in $(seq 30); do mkdir /var/lib/copy; cp -r /var/lib/etcd /var/lib/copy; rm -r /var/lib/copy; done");
    // kubeadm's data rollback starts only after many minutes. Its copy must not harm the member.
    first.shell(
        "mkdir /run/backup; cp -r /var/lib/etcd /run/backup; cp -r /run/backup /var/lib/etcd");
    setImageTag(NEXT_TAG);
    for (KubeadmNode node : nodes) {
      long pid = node.kubelet.etcd().pid();
      runWithKubelets(
          "upgrade-" + node.host.name(), node.kubeadm("upgrade node phase control-plane"));
      assertNotEquals(pid, node.kubelet.etcd().pid());
      assertTrue(string(node.etcdManifest(), "spec.containers.0.image").endsWith(NEXT_TAG));
      writers.forEach(ConfigMapWriter::awaitProgress);
    }
  }

  private void restoreAll(KubeadmNode source) throws IOException {
    String members =
        nodes.stream().map(node -> node.host.name() + "=" + node.url(2380)).collect(joining(","));
    nodes.forEach(KubeadmNode::stopPods);
    for (KubeadmNode node : nodes) {
      node.restore(
          source,
          "--name=" + node.host.name(),
          "--initial-cluster=" + members,
          "--initial-advertise-peer-urls=" + node.url(2380),
          "--bump-revision=auto",
          "--mark-compacted");
    }
    nodes.forEach(KubeadmNode::startPods);
    awaitPods();
  }

  private void reset(KubeadmNode node) throws IOException {
    nodes.remove(node);
    String output = runWithKubelets("reset", node.kubeadm("reset phase remove-etcd-member"));
    assertFalse(output.contains("Failed"), output);
    await("the exit of the removed member", () -> !node.kubelet.etcd().isAlive());
    node.kubelet.killEtcd();
    node.stopPods();
    assertEquals("/var/lib/etcd/\n", node.shell("test -L /var/lib/etcd; find /var/lib/etcd/"));
    assertAllNodesAreVoters();
  }

  private void assertAllNodesAreVoters() throws IOException {
    assertEquals(
        nodes.stream()
            .map(
                n -> String.join(", ", "started", n.host.name(), n.url(2380), n.url(2379), "false"))
            .collect(toSet()),
        nodes.get(0).etcdctl("member list").lines().map(l -> l.split(", ", 2)[1]).collect(toSet()));
  }

  /** Asserts that the API server and every member have the ConfigMaps with these versions. */
  private void assertStored(Map<String, String> acknowledged, KubeApiClient api)
      throws IOException {
    Map<String, String> stored =
        api.list(ConfigMapWriter.PATH).stream()
            .collect(
                toMap(
                    item -> string(item, "metadata.name"),
                    item -> string(item, "metadata.resourceVersion")));
    Map<String, String> lost = new HashMap<>(acknowledged);
    stored.forEach(lost::remove);
    assertEquals(Map.of(), lost);
    String prefix = "/registry/configmaps/default/";
    for (KubeadmNode node : nodes) {
      assertEquals(
          stored.keySet().stream().map(name -> prefix + name).collect(toSet()), keys(node, prefix));
    }
  }

  /** Shows that the controller manager and the scheduler work. */
  private void awaitScheduledKubeProxies(KubeApiClient api) {
    await(
        "a kube-proxy pod on each node",
        () ->
            api.list("pods?labelSelector=k8s-app%3Dkube-proxy").stream()
                    .filter(pod -> find(pod, "spec.nodeName") != null)
                    .count()
                == nodes.size());
  }

  private static int createConfigMap(KubeApiClient api, String name) {
    return api.send("POST", ConfigMapWriter.PATH, "{\"metadata\": {\"name\": \"" + name + "\"}}");
  }

  private static Set<String> keys(KubeadmNode node, String prefix) throws IOException {
    return node.etcdctl("get --prefix --keys-only " + prefix)
        .lines()
        .filter(line -> !line.isEmpty())
        .collect(toSet());
  }

  private KubeApiClient client(KubeadmNode node) throws IOException {
    return new KubeApiClient(
        node.host, directory.resolve("cp1/kubernetes/super-admin.conf"), node.directory);
  }

  /** Runs a kubeadm command that must succeed, waits for all pods, and returns its output. */
  private String runWithKubelets(String name, ExternalCommand kubeadm) throws IOException {
    Running running = network.start(name, kubeadm);
    await("kubeadm " + name, () -> !running.process().isAlive());
    assertEquals(0, running.process().exitValue(), running.output()::tail);
    awaitPods();
    return Files.readString(directory.resolve(name + ".log"));
  }

  private void awaitPods() {
    await("all pods", this::sync);
  }

  private boolean sync() {
    return nodes.stream().filter(node -> !node.kubelet.sync(mirrorPodApi)).count() == 0;
  }

  /** Runs the kubelets until the condition holds. Probes cost CPU time, so it limits their rate. */
  private void await(String description, BooleanSupplier condition) {
    long[] next = {System.nanoTime()};
    Await.until(
        description,
        Commands.TIMEOUT,
        () -> {
          if (System.nanoTime() - next[0] < 0) {
            return false;
          }
          sync();
          boolean done = condition.getAsBoolean();
          next[0] = System.nanoTime() + SYNC_PERIOD.toNanos();
          return done;
        });
  }
}
