package io.tidemark.it.chaos;

import static io.tidemark.it.support.Remedies.awaitLog;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code --autopilot} with member processes. {@code HelmChartIT} covers its common cases in
 * the gate, and {@link ChaosIT} wipes disks under load.
 */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class AutopilotIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void membersWithoutDataNeitherBootstrapNorJoinWithoutAQuorum() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3).flags("--autopilot"));
    cluster.client(0).put("key", "value").orThrow();
    for (int member = 0; member < 3; member++) {
      cluster.kill(member);
    }
    // Two empty members are a majority of the initial cluster, and could form a second one.
    for (int member : List.of(1, 2)) {
      cluster.eraseData(member);
      cluster.member(member).start();
    }
    awaitLog(cluster.member(1), "may have data: {" + cluster.member(0).spec().peerUrl());
    cluster.member(0).start();
    for (int member : List.of(1, 2)) {
      awaitLog(cluster.member(member), "the cluster has no leader");
      assertFalse(Files.exists(cluster.member(member).spec().dataDir().resolve("member/metadata")));
    }

    // The runbook for a loss of quorum: the others join as soon as the survivor has a quorum.
    cluster.kill(0);
    cluster.member(0).setSpec(cluster.member(0).spec().withFlags("--force-new-cluster"));
    cluster.restart(0);
    for (int member : List.of(1, 2)) {
      cluster.awaitServing(member);
      assertEquals(
          "value", cluster.client(member).get("key").orThrow().getKvs(0).getValue().toStringUtf8());
    }
    assertEquals(3, cluster.client(0).memberList().orThrow().getMembersCount());
  }

  @Test
  void firstMemberOfAGrownClusterDoesNotBootstrapAgain() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(1).flags("--autopilot"));
    cluster.client(0).put("key", "value").orThrow();
    MemberProcess first = cluster.member(0);
    for (int member : List.of(cluster.allocateMember(), cluster.allocateMember())) {
      cluster
          .member(member)
          .setSpec(
              cluster
                  .member(member)
                  .spec()
                  .withInitialCluster(first.spec().initialCluster(), List.of("--autopilot")));
      cluster.restart(member);
    }
    cluster.kill(0);
    cluster.eraseData(0);
    cluster.awaitLeader(Set.of(1, 2));
    cluster.kill(1);
    cluster.kill(2);

    // After a power failure it boots first, and its flags name no other member.
    first.setSpec(
        first.spec().withFlags("--election-timeout=10000")); // it listens for three of them
    first.start();
    awaitLog(first, "listening for calls from a cluster");
    cluster.restartAll(Set.of(1, 2));
    cluster.awaitServing(0);
    assertEquals(1, cluster.client(0).get("key").orThrow().getCount());
  }

  @Test
  void volumeOfAnEarlierClusterIsRefusedBeforeItIsOpened() throws IOException {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3).flags("--autopilot"));
    cluster.client(0).put("old", "value").orThrow();
    Path data = cluster.member(0).spec().dataDir().resolve("member");
    Set.of(0, 1, 2).forEach(cluster::kill);
    Path volume = Files.move(data, cluster.directory().resolve("volume"));
    Set.of(1, 2).forEach(cluster::eraseData);
    cluster.restartAll(Set.of(0, 1, 2));
    cluster.kill(0);
    cluster.eraseData(0);
    Files.move(volume, data);
    byte[] metadata = Files.readAllBytes(data.resolve("metadata"));

    cluster.member(0).start();
    awaitLog(cluster.member(0), "but the other members belong to cluster");
    assertEquals(1, cluster.member(0).awaitExit(TIMEOUT));
    assertArrayEquals(metadata, Files.readAllBytes(data.resolve("metadata")));
    cluster.eraseData(0);
    cluster.restart(0);
    assertEquals(0, cluster.client(0).get("old").orThrow().getCount());
  }

  @Test
  void nameThatLeadsToAnEmptyMemberDoesNotCountAsItsOwner() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3).flags("--autopilot"));
    Set.of(0, 1, 2).forEach(cluster::kill);
    String route =
        " -Dtidemark.peer.routes="
            + cluster.member(2).spec().peerUrl().getAuthority()
            + "="
            + cluster.member(0).spec().peerUrl().getAuthority();
    for (int member : List.of(0, 1)) {
      cluster.eraseData(member);
      MemberProcess process = cluster.member(member);
      process.setSpec(
          process
              .spec()
              .withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS + route)));
      process.start();
    }
    for (int member : List.of(0, 1)) {
      awaitLog(
          cluster.member(member),
          "may have data: {" + cluster.member(2).spec().peerUrl() + "=leads to the member with");
    }
  }

  @Test
  void processWithoutTheRootPasswordCannotJoin() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(1).flags("--autopilot"));
    MemberProcess first = cluster.member(0);
    first.kill();
    first.setSpec(first.spec().withFlags("--root-password=secret"));
    first.start();
    first.awaitReadyLine(TIMEOUT);
    MemberProcess extra = cluster.member(cluster.allocateMember());
    extra.setSpec(
        extra
            .spec()
            .withInitialCluster(
                cluster.member(0).spec().initialCluster(),
                List.of("--autopilot", "--root-password=guess")));
    extra.start();
    awaitLog(extra, "a joining member needs credentials");
    extra.kill();
    extra.setSpec(extra.spec().withFlags("--root-password=secret"));
    extra.start();
    extra.awaitReadyLine(TIMEOUT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removedMemberJoinsAgainOnlyAsAnotherInstance(boolean slowPeers) {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--autopilot", "--instance-id=first"));
    cluster.client(0).put("key", "value").orThrow();
    MemberProcess surplus = cluster.member(2);
    String id =
        Long.toHexString(cluster.client(2).memberList().orThrow().getHeader().getMemberId());
    Await.until(
        "the removal", TIMEOUT, () -> tidemarkctl(cluster, "member", "remove", id).exitCode() == 0);
    assertEquals(0, surplus.awaitExit(TIMEOUT));
    surplus.start();
    assertEquals(0, surplus.awaitExit(TIMEOUT));

    surplus.setSpec(surplus.spec().withFlags("--instance-id=second"));
    if (slowPeers) {
      startWithSlowPeers(cluster, 2);
    } else {
      surplus.start();
    }
    surplus.awaitReadyLine(TIMEOUT);
    cluster.awaitServing(2);
    assertEquals(1, cluster.client(2).get("key").orThrow().getCount());
    assertTrue(
        Files.exists(surplus.spec().dataDir().resolve("member.removed-" + id + "/metadata")));
  }

  @Test
  void secondSurvivorIsNotForcedWhileTheFirstRespondsSlowly() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(2).flags("--autopilot"));
    cluster.client(0).put("key", "value").orThrow();
    for (int index : cluster.all()) {
      cluster.kill(index);
      MemberProcess member = cluster.member(index);
      member.setSpec(member.spec().withFlags("--force-new-cluster"));
    }
    cluster.restart(0);

    startWithSlowPeers(cluster, 1);
    assertEquals(1, cluster.member(1).awaitExit(TIMEOUT));
    awaitLog(cluster.member(1), "runs a cluster that was already forced from this one");
  }

  /** Starts a member whose first request to its peers times out. */
  private static void startWithSlowPeers(ProcessCluster cluster, int index) {
    List<MemberProcess> peers = cluster.allBut(index).stream().map(cluster::member).toList();
    peers.forEach(MemberProcess::pause);
    cluster.member(index).start();
    awaitLog(cluster.member(index), "too few peers responded to the check of the data directory");
    peers.forEach(MemberProcess::resume);
  }

  @Test
  void membersThatWereRestoredFromDifferentBackupsDoNotMix() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3).flags("--autopilot"));
    List<Path> files =
        List.of(cluster.directory().resolve("a.db"), cluster.directory().resolve("b.db"));
    for (Path file : files) {
      // A lease changes no revision.
      assertEquals(0, tidemarkctl(cluster, "lease", "grant", "600").exitCode());
      assertEquals(0, tidemarkctl(cluster, "snapshot", "save", file.toString()).exitCode());
    }
    Set.of(0, 1, 2).forEach(cluster::kill);
    for (int member = 0; member < 3; member++) {
      Directories.deleteRecursively(cluster.member(member).spec().dataDir());
      cluster.restoreFrom(member, files.get(member == 0 ? 0 : 1));
    }
    cluster.member(0).start();
    cluster.restartAll(Set.of(1, 2));
    awaitLog(cluster.member(0), "was restored from a backup, but the other members run");

    cluster.kill(0);
    Directories.deleteRecursively(cluster.member(0).spec().dataDir());
    cluster.restoreFrom(0, files.get(1));
    cluster.restart(0);
  }

  @Test
  void neitherAMisplacedVolumeNorAForgottenForceFlagDisturbsTheCluster() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3).flags("--autopilot"));
    cluster.kill(2);
    cluster.awaitLeader(Set.of(0, 1));
    MemberProcess owner = cluster.member(2);
    MemberProcess other = cluster.member(cluster.allocateMember());
    other.setSpec(
        other
            .spec()
            .withInitialCluster(
                other.spec().name() + "=" + other.spec().peerUrl(),
                List.of("--autopilot", "--data-dir=" + owner.spec().dataDir())));
    other.start();
    awaitLog(other, "belongs to the member with the peer URLs [" + owner.spec().peerUrl());
    assertEquals(1, other.awaitExit(TIMEOUT));

    MemberSpec spec = owner.spec();
    owner.setSpec(spec.withFlags("--force-new-cluster"));
    owner.start();
    awaitLog(owner, "--force-new-cluster is refused");
    assertEquals(1, owner.awaitExit(TIMEOUT));
    owner.setSpec(spec);
    cluster.restart(2);
    assertEquals(3, cluster.client(2).memberList().orThrow().getMembersCount());
  }

  @Test
  void wrongSettingsAndVolumesChangeNothing() {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3).flags("--autopilot"));
    List<Member> members = cluster.client(0).memberList().orThrow().getMembersList();
    MemberProcess extra = cluster.member(cluster.allocateMember());
    MemberSpec joining =
        extra
            .spec()
            .withInitialCluster(cluster.member(0).spec().initialCluster(), List.of("--autopilot"));

    extra.setSpec(joining.withFlags("--initial-cluster-token=other"));
    extra.start();
    awaitLog(extra, "the leader has another --initial-cluster-token");
    extra.terminate();
    assertEquals(0, extra.awaitExit(TIMEOUT));

    extra.setSpec(
        joining.withFlags(
            "--name=m1", "--initial-advertise-peer-urls=" + cluster.member(1).spec().peerUrl()));
    extra.start();
    awaitLog(extra, "is running with this peer URL");
    extra.kill();

    extra.setSpec(
        joining.withFlags("--initial-cluster=" + joining.name() + "=" + joining.peerUrl()));
    extra.start();
    extra.awaitReadyLine(TIMEOUT);
    extra.kill();
    extra.setSpec(joining);
    extra.start();
    awaitLog(extra, "but the other members belong to cluster");
    assertEquals(1, extra.awaitExit(TIMEOUT));
    assertEquals(members, cluster.client(0).memberList().orThrow().getMembersList());

    cluster.eraseData(3);
    cluster.restart(3);
    ExternalCommand.Result mistyped =
        tidemarkctl(
            cluster,
            "member",
            "retain",
            cluster.member(0).spec().peerUrl().toString(),
            "http://127.0.0.1:1");
    assertTrue(mistyped.err().contains("nothing was removed"), mistyped::describe);
    assertEquals(4, cluster.client(3).memberList().orThrow().getMembersCount());
  }

  private static ExternalCommand.Result tidemarkctl(ProcessCluster cluster, String... words) {
    return ExternalCommand.of(
            Product.script("tidemarkctl").toString(), "--endpoints=" + cluster.endpoint(0))
        .withArgs(words)
        .run(TIMEOUT);
  }
}
