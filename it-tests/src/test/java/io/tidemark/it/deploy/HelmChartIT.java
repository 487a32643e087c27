package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.parseYaml;
import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.it.deploy.Commands.string;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.backup.archive.Archive;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.it.backup.S3Server;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.statemachine.stamp.ClockBump;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the Helm chart: its rendered containers run from the image, with TLS and authentication.
 */
@Tag("operations")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class HelmChartIT {
  private static final String SECURE =
      "tls.enabled=true,tls.issuerRef.name=ca,tls.clientCertAuth=true,auth.rootPasswordSecret=root,extraArgs={--bcrypt-cost=4}";

  private static final String ARCHIVE =
      "s3://backups/db?endpoint=http://s3.test:9000&region=eu-west-1";
  private static final String BACKUP =
      "backup.url=" + ARCHIVE + ",backup.keySecret=key,s3.credentialsSecret=s3";
  private static final String RESTORE =
      "restore.url=" + ARCHIVE + ",restore.keySecret=key,restore.toRevision=2,restore.timeline=";
  private static final String FIRST_POD = "--endpoints=" + HelmRelease.url(0, 2379);

  /** Forwards port 9000 of a host in the virtual network to a Unix socket. */
  private static final String FORWARDER =
      "net.createServer(c => stream.pipeline(c, net.connect(process.argv[1]), c, () => {})).listen(9000)";

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set by prepare()
  private HelmRelease release;

  @SuppressWarnings("NullAway.Init")
  private VirtualNetwork network;

  @SuppressWarnings("NullAway.Init")
  private ExternalCommand etcdctl;

  @Test
  void lintsAndRejectsInvalidValues() throws IOException {
    ExternalCommand helm = ExternalCommand.of(kubernetes("helm"));
    String chart = HelmRelease.CHART.toString();
    String all =
        String.join(
            ",",
            SECURE,
            BACKUP,
            RESTORE + "a1",
            "metrics.serviceMonitor=true,metrics.prometheusRule=true");
    run(helm.withArgs("lint", "--strict", chart));
    run(helm.withArgs("lint", "--strict", chart, "--set=" + all));
    List<JsonObject> objects = parseYaml(run(helm.withArgs("template", chart, "--set=" + all)));
    assertEquals(
        parseYaml(
            Files.readString(Product.repositoryRoot().resolve("deploy/monitoring/alerts.yaml"))),
        objects.stream()
            .filter(o -> string(o, "kind").equals("PrometheusRule"))
            .map(o -> o.get("spec"))
            .toList());
    assertEquals(
        TidemarkVersion.TIDEMARK,
        string(parseYaml(run(helm.withArgs("show", "chart", chart))).get(0), "appVersion"));
    Map.of(
            "replicas=2", "replicas",
            "replica=3", "replica",
            "backup.url=/directory", "url",
            "backup.keySecret=a", "no effect without backup.url",
            "restore.bumpRevision=-1", "bumpRevision",
            "restore.toRevision=5", "no effect without restore.url",
            "tls.enabled=true", "needs either tls.issuerRef",
            "bootstrap=a,import.path=b,import.volume.nfs.path=c", "only one of",
            "tls.serverSecret=a", "no effect without tls.enabled=true")
        .forEach((values, error) -> {
          Result result =
              helm.withArgs("template", chart, "--set=tls.peerSecret=p," + values)
                  .run(Commands.TIMEOUT);
          assertTrue(result.exitCode() == 1 && result.err().contains(error), result::describe);
        });
  }

  @Test
  void rendersSafeDefaultsAndTheRestoreSettingsOfAValuesFile() throws IOException {
    Path values =
        Files.writeString(
            directory.resolve("values.yaml"),
            """
            restore: {url: "s3://b/p", timeline: "0012e3", toRevision: 12345678901}
            s3: {serviceAccountAnnotations: {role: reader}, caSecret: company}
            """);
    Map<String, JsonObject> objects = new HashMap<>();
    parseYaml(
            run(
                ExternalCommand.of(
                    kubernetes("helm"),
                    "template",
                    "db",
                    HelmRelease.CHART.toString(),
                    "--values=" + values)))
        .forEach(object ->
            objects.put(string(object, "kind") + "/" + string(object, "metadata.name"), object));
    assertSafeDefaults(objects);
    JsonElement pod =
        Commands.at(
            Objects.requireNonNull(objects.get("StatefulSet/db-tidemark")), "spec.template.spec");
    assertEquals(
        List.of(
            "--restore-url=s3://b/p",
            "--restore-timeline=0012e3",
            "--restore-to-revision=12345678901"),
        Commands.strings(pod, "containers.0.command").stream()
            .filter(flag -> flag.matches("--(backup|restore).*"))
            .toList());
    assertEquals("43200", string(pod, "containers.0.startupProbe.failureThreshold"));
    JsonObject account = Objects.requireNonNull(objects.get("ServiceAccount/db-tidemark"));
    assertEquals(string(account, "metadata.name"), string(pod, "serviceAccountName"));
    assertEquals("reader", string(account, "metadata.annotations.role"));
    Map.of(
            "volumes",
                "{name: s3-ca, secret: {secretName: company, items: [{key: ca.crt, path: ca.crt}]}}",
            "containers.0.volumeMounts",
                "{name: s3-ca, mountPath: /etc/tidemark/s3, readOnly: true}",
            "containers.0.env", "{name: AWS_CA_BUNDLE, value: /etc/tidemark/s3/ca.crt}")
        .forEach((path, item) ->
            assertTrue(Commands.items(pod, path).contains(parseYaml(item).get(0)), item));
  }

  private static void assertSafeDefaults(Map<String, JsonObject> objects) {
    JsonObject set = Objects.requireNonNull(objects.get("StatefulSet/db-tidemark"));
    assertEquals(
        parseYaml("{whenScaled: Retain, whenDeleted: Retain}").get(0),
        Commands.at(set, "spec.persistentVolumeClaimRetentionPolicy"));
    List<String> flags = Commands.strings(set, "spec.template.spec.containers.0.command");
    assertTrue(
        flags.containsAll(
            List.of(
                "--listen-peer-urls=https://0.0.0.0:2380",
                "--peer-client-cert-auth",
                "--auto-compaction-retention=8h")),
        flags::toString);
    assertEquals(
        "true",
        string(
            Objects.requireNonNull(objects.get("Secret/db-tidemark-peer-generated")), "immutable"));
    assertEquals(
        ingress("", ""),
        Commands.at(
            Objects.requireNonNull(objects.get("NetworkPolicy/db-tidemark")), "spec.ingress"));
  }

  @Test
  void admitsItsOwnPodsAndTheNamedSources() {
    List<JsonObject> objects =
        HelmRelease.render(
            "networkPolicy.clientsFrom[0].ipBlock.cidr=192.0.2.0/24,networkPolicy.metricsFrom[0].podSelector.matchLabels.a=b");
    for (JsonObject object : objects) {
      JsonElement labels = Commands.find(object, "spec.template.metadata.labels");
      if (labels != null) {
        assertEquals(
            "tidemark", labels.getAsJsonObject().get("app.kubernetes.io/name").getAsString());
        assertEquals(
            "db", labels.getAsJsonObject().get("app.kubernetes.io/instance").getAsString());
      }
    }
    assertEquals(
        List.of(
            ingress(
                ", {ipBlock: {cidr: 192.0.2.0/24}}",
                ", {ports: [{port: 2381}], from: [{podSelector: {matchLabels: {a: b}}}]}")),
        objects.stream()
            .filter(object -> string(object, "kind").equals("NetworkPolicy"))
            .map(policy -> Commands.at(policy, "spec.ingress"))
            .toList());
  }

  private static JsonElement ingress(String furtherClients, String furtherRules) {
    String release = "app.kubernetes.io/name: tidemark, app.kubernetes.io/instance: db";
    return parseYaml(
            """
            ingress: [
              {ports: [{port: 2380}], from: [{podSelector: {matchLabels: {%1$s, app.kubernetes.io/component: member}}}]},
              {ports: [{port: 2379}, {port: 2381}],
               from: [{podSelector: {matchLabels: {%1$s}}}, {podSelector: {matchLabels: {db-tidemark-client: "true"}}}%2$s]}%3$s]
            """
                .formatted(release, furtherClients, furtherRules))
        .get(0)
        .get("ingress");
  }

  @Test
  @Tag("long")
  @RequiresEtcd37
  void installsAndReplacesALostVolume() throws IOException {
    install();
    String withoutPassword =
        etcdctl.withArgs("put", "key", "value", FIRST_POD).run(Commands.TIMEOUT).err();
    assertTrue(withoutPassword.contains("permission denied"), withoutPassword);
    run(asRoot("put", "key", "value", FIRST_POD));
    Map<String, String> before = memberIds(3);
    loseVolume(0);
    Map<String, String> after = memberIds(3);
    assertNotEquals(before.remove(HelmRelease.podName(0)), after.remove(HelmRelease.podName(0)));
    assertEquals(before, after);
    assertEquals("key\nvalue\n", run(asRoot("get", "key", FIRST_POD)));
  }

  @Test
  @Tag("long")
  @RequiresEtcd37
  void scalesAndRollsWithoutLosingAWrite() throws IOException {
    install();
    Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    AtomicBoolean stopped = new AtomicBoolean();
    clustersExtension.register(() -> stopped.set(true));
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; !stopped.get(); i++) {
            if (asRoot("put", "key" + i, "", "--endpoints=" + HelmRelease.url(i % 3, 2379))
                    .run(Commands.TIMEOUT)
                    .exitCode()
                == 0) {
              acknowledged.add("key" + i);
            }
          }
        });
    long pid = release.pid(0);
    for (int replicas : List.of(5, 3)) {
      release.apply(SECURE + ",replicas=" + replicas);
      memberIds(replicas);
    }
    assertEquals(pid, release.pid(0), "scaling must restart no member");
    loseVolume(1);
    Map<String, String> ids = memberIds(3);
    String changed = SECURE + ",podAnnotations.restarted=yes";
    release.apply(changed);
    assertNotEquals(pid, release.pid(0));
    assertEquals(ids, memberIds(3));
    for (int replicas : List.of(1, 3)) {
      release.apply(changed + ",replicas=" + replicas);
      memberIds(replicas);
    }
    stopped.set(true);
    writer.join();

    assertFalse(acknowledged.isEmpty());
    for (int ordinal = 0; ordinal < 3; ordinal++) {
      Set<String> missing = new TreeSet<>(acknowledged);
      run(asRoot(
              "get",
              "key",
              "--prefix",
              "--keys-only",
              "--endpoints=" + HelmRelease.url(ordinal, 2379)))
          .lines()
          .forEach(missing::remove);
      assertEquals(Set.of(), missing);
    }
  }

  @Test
  @Tag("long")
  @RequiresEtcd37
  void backsUpToS3AndStartsFromTheArchive() throws IOException {
    prepare();
    S3Server s3 = clustersExtension.register(S3Server.start(directory.resolve("s3")));
    network.start(
        "s3",
        network.addHost("s3.test").command("node", "-e", FORWARDER, s3.unixSocket().toString()));
    for (Map.Entry<String, String> variable : s3.environment().entrySet()) {
      Files.writeString(release.secret("s3").resolve(variable.getKey()), variable.getValue());
    }
    Files.writeString(release.secret("key").resolve("key"), "k".repeat(32));
    String values = SECURE + "," + BACKUP;
    release.apply(values);
    run(asRoot("put", "key", "kept", FIRST_POD)); // revision 2
    Archive archive = clustersExtension.register(Archive.open(s3.url("db"), null));
    awaitArchived(archive, 0, 2);
    run(asRoot("put", "key", "mistake", FIRST_POD));
    String timeline = awaitArchived(archive, 0, 3);

    release.apply(values + ",replicas=0");
    IntStream.range(0, 3).forEach(release::deleteVolume);
    long beforeRestore = System.currentTimeMillis();
    release.apply(values + "," + RESTORE + timeline);
    assertEquals("key\nkept\n", run(asRoot("get", "key", FIRST_POD)));
    JsonElement put =
        JsonParser.parseString(run(asRoot("put", "key", "new", "-w", "json", FIRST_POD)));
    long revision = Commands.at(put, "header.revision").getAsLong();
    assertTrue(revision > ClockBump.revisionAt(beforeRestore), put::toString);
    awaitArchived(archive, 1, revision);

    // The restore flags are still set, but a member that joins ignores them.
    loseVolume(0);
    memberIds(3);
    assertEquals("key\nnew\n", run(asRoot("get", "key", FIRST_POD)));

    // Nor do members that have all lost their volumes restore again.
    release.scale(0);
    IntStream.range(0, 3).forEach(release::deleteVolume);
    release.scale(3);
    release.assertWaitsWithoutData();
  }

  /** Waits until the timeline at {@code position} reaches a revision, and returns its ID. */
  private static String awaitArchived(Archive archive, int position, long revision) {
    return Await.value(
        "revision " + revision + " in the archive",
        Commands.TIMEOUT,
        () -> {
          try {
            List<String> timelines = archive.timelines();
            if (timelines.size() <= position) {
              return null;
            }
            return archive
                    .catalog(timelines.get(position), "--timeline")
                    .objects()
                    .anyMatch(object -> object.revision() >= revision)
                ? timelines.get(position)
                : null;
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private void install() throws IOException {
    prepare();
    release.apply(SECURE);
  }

  private void prepare() throws IOException {
    kubernetes("helm");
    network = clustersExtension.register(new VirtualNetwork(directory));
    release = new HelmRelease(ContainerImage.get(), network, directory);
    Files.writeString(release.secret("root").resolve("password"), "secret\n");
    Path tls = release.secret("db-tidemark-server-tls");
    etcdctl =
        network
            .addHost("client")
            .command(EtcdBinaries.directory().resolve("etcdctl").toString())
            .withArgs(
                "--cacert=" + tls.resolve("ca.crt"),
                "--cert=" + tls.resolve("tls.crt"),
                "--key=" + tls.resolve("tls.key"),
                "--command-timeout=20s");
  }

  private ExternalCommand asRoot(String... args) {
    return etcdctl.withArgs("--user=root:secret").withArgs(args);
  }

  private void loseVolume(int ordinal) throws IOException {
    release.deletePod(ordinal);
    release.deleteVolume(ordinal);
    release.createPod(ordinal);
    release.awaitReady(ordinal);
  }

  /**
   * Asserts that exactly the first pods are members, all of them voters. Returns their IDs by name.
   */
  private Map<String, String> memberIds(int replicas) {
    List<List<String>> rows =
        run(asRoot("member", "list", FIRST_POD))
            .lines()
            .map(line -> List.of(line.split(", ", -1)))
            .toList();
    assertEquals(
        IntStream.range(0, replicas)
            .mapToObj(i ->
                List.of(
                    "started",
                    HelmRelease.podName(i),
                    HelmRelease.url(i, 2380),
                    HelmRelease.url(i, 2379),
                    "false"))
            .collect(Collectors.toSet()),
        rows.stream().map(row -> row.subList(1, row.size())).collect(Collectors.toSet()));
    return rows.stream().collect(Collectors.toMap(row -> row.get(2), row -> row.get(0)));
  }
}
