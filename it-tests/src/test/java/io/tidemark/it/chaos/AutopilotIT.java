package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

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
      assertFalse(Files.exists(cluster.member(member).spec().dataDir().resolve("member/identity")));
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
    first.start();
    awaitLog(first, "members of a cluster call this peer URL");
    first.kill();
    assertFalse(Files.exists(first.spec().dataDir().resolve("member/identity")));

    first.setSpec(
        first.spec().withFlags("--initial-cluster=m1=" + cluster.member(1).spec().peerUrl()));
    cluster.restart(0);
    assertEquals(1, cluster.client(0).get("key").orThrow().getCount());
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
    awaitLog(extra, "but the members in --initial-cluster belong to cluster");
    assertEquals(1, extra.awaitExit(TIMEOUT));
    assertEquals(members, cluster.client(0).memberList().orThrow().getMembersList());

    cluster.eraseData(3);
    cluster.restart(3);
    ExternalCommand.Result mistyped =
        ExternalCommand.of(
                Product.script("tidemarkctl").toString(),
                "--endpoints=" + cluster.endpoint(0),
                "member",
                "retain")
            .withArgs(cluster.member(0).spec().peerUrl().toString(), "http://127.0.0.1:1")
            .run(TIMEOUT);
    assertTrue(mistyped.err().contains("nothing was removed"), mistyped::describe);
    assertEquals(4, cluster.client(3).memberList().orThrow().getMembersCount());
  }

  private static void awaitLog(MemberProcess member, String text) {
    member.output().awaitLine(text, line -> line.contains(text), TIMEOUT);
  }
}
