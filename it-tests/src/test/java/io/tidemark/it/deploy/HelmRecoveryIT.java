package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.kubernetes;
import static io.tidemark.it.deploy.Commands.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.statemachine.stamp.ClockBump;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a release with the chart's default values keeps, recovers and imports its data. */
@Tag("operations")
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@RequiresEtcd37
final class HelmRecoveryIT {
  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set by prepare()
  private HelmRelease release;

  @SuppressWarnings("NullAway.Init")
  private VirtualNetwork network;

  @SuppressWarnings("NullAway.Init")
  private VirtualNetwork.Host client;

  @BeforeEach
  @Timeout(value = 10, unit = TimeUnit.MINUTES) // may build the image
  void prepare() throws IOException {
    kubernetes("helm");
    network = clustersExtension.register(new VirtualNetwork(directory));
    release = new HelmRelease(ContainerImage.get(), network, directory);
    client = network.addHost("client");
  }

  @Test
  void stopsAndStartsWithTheSameMembers() throws IOException {
    Set<String> ids = install();
    for (int replicas : List.of(0, 1)) {
      release.scale(replicas);
      release.scale(3);
      release.awaitReady();
      assertEquals(ids, memberIds(3));
    }
    release.apply("replicas=0");
    Result shrinking = release.runRollbackHook("replicas=1");
    assertTrue(
        shrinking.exitCode() == 1 && shrinking.err().contains("set replicas=3 first"),
        shrinking::describe);
    release.apply("replicas=5");
    assertTrue(memberIds(5).containsAll(ids));
    assertValue("kept", 5);
  }

  @Test
  void onlyANewPodSetsTheDataOfARemovedMemberAside() throws IOException {
    install();
    release.runScaleDownJob(HelmRelease.render("replicas=1"));
    release.awaitExit(2);
    release.restartContainer(2);
    assertEquals(0, release.awaitExit(2));
    memberIds(1);

    release.apply("replicas=1");
    release.apply("replicas=3");
    memberIds(3);
    assertValue("kept", 3);
    try (Stream<Path> files = Files.list(release.volume(2).resolve("data"))) {
      assertEquals(1, files.filter(file -> file.toString().contains("member.removed-")).count());
    }
  }

  @Test
  void emptyPodsWaitAndEachBootstrapValueWorksOnce() throws IOException {
    install();
    loseAllVolumes();
    release.assertWaitsWithoutData();

    release.apply("replicas=0");
    release.apply("bootstrap=first");
    assertEquals("", run(etcdctl(0, "get", "key")));
    loseAllVolumes();
    release.assertWaitsWithoutData();
  }

  @Test
  void aProcessWithTheTokenButNotThePeerCertificateCannotJoin() throws IOException {
    release.apply("replicas=1");
    Set<String> ids = memberIds(1);
    Path data = Container.volume(directory.resolve("intruder"));
    // It even trusts the release's CA, so only the member can be the one that ends the handshake.
    TestCertificateAuthority.Identity identity =
        new TestCertificateAuthority(directory.resolve("other-ca"), "db-tidemark-peer-ca")
            .issue("db-tidemark-peer", "intruder.test");
    network
        .start(
            "intruder",
            network
                .addHost("intruder.test")
                .command(
                    Product.installation().resolve("bin/tidemark").toString(),
                    "--autopilot",
                    "--name=intruder",
                    "--data-dir=" + data,
                    "--initial-cluster-token=apps/db-tidemark",
                    "--initial-cluster-state=existing",
                    "--initial-cluster=db-tidemark-0=" + HelmRelease.url(0, 2380),
                    "--listen-peer-urls=https://0.0.0.0:2380",
                    "--initial-advertise-peer-urls=https://intruder.test:2380",
                    "--peer-cert-file=" + identity.certificate(),
                    "--peer-key-file=" + identity.key(),
                    "--peer-trusted-ca-file="
                        + release.secret("db-tidemark-peer-generated").resolve("ca.crt")))
        .output()
        .awaitLine(
            "a failed attempt",
            line -> line.contains("waiting to bootstrap or join"),
            Commands.TIMEOUT);
    release
        .log(0)
        .awaitLine("the rejection", line -> line.contains("rejected connection"), Commands.TIMEOUT);
    assertEquals(ids, memberIds(1));
    assertFalse(Files.exists(data.resolve("member")));
  }

  @Test
  void recoversFromQuorumLossOnce() throws IOException {
    install();
    assertValue("kept", 3);
    release.apply("replicas=0");
    release.deleteVolume(0);
    release.deleteVolume(2);
    long lowest = ClockBump.revisionAt(System.currentTimeMillis());
    release.applyWithoutWaiting("recovery.pod=db-tidemark-1,recovery.id=first");
    release.awaitReady();
    Set<String> ids = memberIds(3);
    assertValue("kept", 3);
    String fields = run(etcdctl(0, "get", "key", "-w", "fields"));
    long revision = Long.parseLong(fields.replaceFirst("(?s).*?\"Revision\" : (\\d+).*", "$1"));
    assertTrue(revision >= lowest, fields);

    // Before the record job has run, only the file on the volume prevents a second recovery.
    release.restartContainer(1);
    release.awaitReady(1);
    assertEquals(ids, memberIds(3));

    // Afterwards, the record does so without the file.
    release.runRecordJob();
    try (Stream<Path> files = Files.list(release.volume(1))) {
      Files.delete(
          files.filter(file -> file.toString().contains("recovered-")).findFirst().orElseThrow());
    }
    release.restartContainer(1);
    release.awaitReady(1);
    assertEquals(ids, memberIds(3));
  }

  @Test
  void importsAnEtcdSnapshotOnce() throws IOException {
    Path snapshot = directory.resolve("etcd.db");
    ExternalCommand local = client.command(EtcdBinaries.directory().resolve("etcdctl").toString());
    try (ExternalCommand.Running etcd =
        network.start(
            "etcd",
            client.command(
                EtcdBinaries.directory().resolve("etcd").toString(),
                "--data-dir=" + directory.resolve("etcd")))) {
      etcd.output().awaitLine("etcd", line -> line.contains("ready to serve"), Commands.TIMEOUT);
      run(local.withArgs("put", "key", "imported"));
      run(local.withArgs("snapshot", "save", snapshot.toString()));
    }
    Files.write(release.secret("snapshot").resolve("etcd.db"), Files.readAllBytes(snapshot));
    release.apply("import.volume.secret.secretName=snapshot,import.path=etcd.db");
    assertValue("imported", 3);
    run(etcdctl(0, "put", "key", "new"));

    Set<String> ids = memberIds(3);
    release.deletePod(2);
    release.deleteVolume(2);
    release.createPod(2);
    release.awaitReady(2);
    assertNotEquals(ids, memberIds(3));
    assertValue("new", 3);

    loseAllVolumes();
    release.assertWaitsWithoutData();
  }

  /** Installs three members that have one key, and returns their IDs. */
  private Set<String> install() throws IOException {
    release.apply("replicas=3");
    run(etcdctl(0, "put", "key", "kept"));
    return memberIds(3);
  }

  private void loseAllVolumes() throws IOException {
    release.scale(0);
    IntStream.range(0, 3).forEach(release::deleteVolume);
    release.scale(3);
  }

  private void assertValue(String value, int replicas) {
    for (int ordinal = 0; ordinal < replicas; ordinal++) {
      assertEquals("key\n" + value + "\n", run(etcdctl(ordinal, "get", "key")));
    }
  }

  /** Asserts that there are this many members, all of them voters. */
  private Set<String> memberIds(int count) {
    List<String> rows = run(etcdctl(0, "member", "list")).lines().toList();
    assertTrue(
        rows.size() == count && rows.stream().allMatch(row -> row.endsWith("false")),
        rows::toString);
    return rows.stream().map(row -> row.substring(0, row.indexOf(','))).collect(Collectors.toSet());
  }

  private ExternalCommand etcdctl(int ordinal, String... args) {
    return client
        .command(
            EtcdBinaries.directory().resolve("etcdctl").toString(),
            "--endpoints=" + HelmRelease.url(ordinal, 2379).replace("https:", "http:"),
            "--command-timeout=20s")
        .withArgs(args);
  }
}
