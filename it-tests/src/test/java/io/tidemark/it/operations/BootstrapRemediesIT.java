package io.tidemark.it.operations;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.addAndJoin;
import static io.tidemark.it.support.Remedies.assertFails;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.shell;
import static io.tidemark.it.support.Remedies.startWithKey;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.Remedies;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the remedies for a member that waits, or is rejected, before it enters a cluster. */
@Tag("long")
class BootstrapRemediesIT {
  private static final ClusterSpec AUTOPILOT = ClusterSpec.of(1).flags("--autopilot");

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --initial-cluster-token=other | check that flag and --initial-cluster
          --initial-advertise-peer-urls=http://127.0.0.1:1 | check --initial-advertise-peer-urls and what it resolves to
          """)
  void aMemberJoinsWithoutTheWrongFlag(String flag, String remedy) {
    ProcessCluster cluster = startWithKey(clusters, AUTOPILOT);
    MemberProcess joiner = newJoiner(cluster);
    MemberSpec spec = joiner.spec();
    joiner.setSpec(spec.withFlags(flag));
    joiner.start();
    awaitLog(joiner, remedy);
    joiner.kill();
    joiner.setSpec(spec);
    cluster.restart(1);
    assertHasKey(cluster.client(1));
  }

  @Test
  void aMemberWithThePeerUrlOfAnotherJoinsWithItsOwn() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(2).flags("--autopilot"));
    MemberProcess joiner = newJoiner(cluster);
    MemberSpec spec = joiner.spec();
    MemberSpec other = cluster.member(cluster.awaitLeader(Set.of(0, 1)) ^ 1).spec();
    joiner.setSpec(
        spec.withFlags(
            "--name=" + other.name(), "--initial-advertise-peer-urls=" + other.peerUrl()));
    joiner.start();
    awaitLog(joiner, "if that persists, check --initial-advertise-peer-urls");
    joiner.kill();
    joiner.setSpec(spec);
    cluster.restart(2);
    assertHasKey(cluster.client(2));
  }

  @Test
  void aMemberJoinsOnceTheWrongClusterIsStopped() {
    ProcessCluster cluster = startWithKey(clusters, AUTOPILOT);
    ProcessCluster wrong = clusters.start(AUTOPILOT);
    MemberProcess joiner = newJoiner(cluster);
    String both = joiner.spec().initialCluster() + ",wrong=" + wrong.member(0).spec().peerUrl();
    joiner.setSpec(joiner.spec().withFlags("--initial-cluster=" + both));
    joiner.start();
    awaitLog(joiner, "the members belong to different clusters; stop those of the wrong one");
    wrong.kill(0);
    cluster.awaitServing(1);
    assertHasKey(cluster.client(1));
  }

  @Test
  void aVoterJoinsOnceTheReadReplicaAtItsPeerUrlIsRemoved() {
    ProcessCluster cluster = startWithKey(clusters, AUTOPILOT);
    MemberProcess joiner = newJoiner(cluster);
    MemberSpec voter = joiner.spec();
    joiner.setSpec(voter.withFlags("--read-replica"));
    cluster.restart(1);
    long id = cluster.client(1).status().orThrow().getHeader().getMemberId();
    joiner.kill();
    cluster.eraseData(1);
    joiner.setSpec(voter);
    joiner.start();
    awaitLog(joiner, "remove that member to join as a voter");
    cluster.client(0).memberRemove(id).orThrow();
    cluster.awaitServing(1);
    assertHasKey(cluster.client(1));
    Await.until("a voter", TIMEOUT, () -> !cluster.client(1).status().orThrow().getIsLearner());
  }

  private static MemberProcess newJoiner(ProcessCluster cluster) {
    MemberProcess joiner = cluster.member(cluster.allocateMember());
    String members = cluster.member(0).spec().initialCluster();
    joiner.setSpec(joiner.spec().withInitialCluster(members, List.of("--autopilot")));
    return joiner;
  }

  @Test
  void aSoleMemberSkipsTheWaitForAnEarlierCluster() {
    ProcessCluster cluster = clusters.start(AUTOPILOT);
    cluster.kill(0);
    cluster.eraseData(0);
    List<String> flags = new ArrayList<>(cluster.member(0).spec().allFlags());
    assertTrue(flags.remove("--initial-cluster-state=new"));
    String remedy = "set --initial-cluster-state=new to skip that";
    try (ExternalCommand.Running waiting =
        ExternalCommand.of(Product.script("tidemark").toString())
            .withArgs(flags.toArray(String[]::new))
            .start(cluster.directory().resolve("waiting.log"))) {
      waiting.output().awaitLine(remedy, line -> line.contains(remedy), TIMEOUT);
      waiting.process().destroyForcibly().onExit().join();
    }
    cluster.member(0).start();
    cluster.member(0).awaitReadyLine(Duration.ofSeconds(30));
    assertFalse(cluster.member(0).recentOutput().contains(remedy));
  }

  @Test
  void aNewClusterIsForcedOnceTheOtherMembersAreStopped() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(3).flags("--autopilot"));
    cluster.kill(2);
    cluster.awaitLeader(Set.of(0, 1));
    cluster.member(2).setSpec(cluster.member(2).spec().withFlags("--force-new-cluster"));
    failToStart(cluster.member(2), "stop the other members first");
    Set.of(0, 1).forEach(cluster::kill);
    cluster.restart(2);
    assertHasKey(cluster.client(2));
    assertEquals(1, cluster.client(2).memberList().orThrow().getMembersCount());
  }

  @Test
  void aLateMemberEntersOnceAMajorityRunsOrTheQuorumIsRecovered() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3));
    for (boolean recover : List.of(false, true)) {
      cluster.all().forEach(cluster::kill);
      cluster.all().forEach(cluster::eraseData);
      cluster.restartAll(Set.of(0, 1));
      cluster.client(0).put("key", "value").orThrow();
      assertHasKey(cluster.client(1));
      cluster.kill(1);
      cluster.member(2).start();
      awaitLog(cluster.member(2), "start them, or recover from the loss of quorum");
      if (recover) {
        Set.of(0, 2).forEach(cluster::kill);
        cluster.member(0).setSpec(cluster.member(0).spec().withFlags("--force-new-cluster"));
        cluster.restart(0);
        cluster.eraseData(2);
        addAndJoin(cluster, 2, 0);
      } else {
        cluster.restart(1);
        cluster.awaitServing(2);
        assertHasKey(cluster.client(2));
      }
    }
  }

  @Test
  void anEmptyMemberEntersOnceAMajorityIsRestored() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(3));
    Path backup = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
    cluster.all().forEach(cluster::kill);
    cluster.all().forEach(cluster::eraseData);
    cluster.restoreFrom(0, backup);
    cluster.member(0).start();
    cluster.member(2).start();
    awaitLog(cluster.member(2), "restore the same one on a majority");
    cluster.restoreFrom(1, backup);
    cluster.restart(1);
    cluster.all().forEach(cluster::awaitServing);
    cluster.clients().forEach(Remedies::assertHasKey);
  }

  /** The cluster is its own discovery service. */
  @Test
  void aMemberIsAddedToAClusterWhoseDiscoveryIsFull() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    cluster.client(0).put("/_etcd/registry/t/_config/size", "1").orThrow();
    cluster
        .client(0)
        .put("/_etcd/registry/t/members/1", cluster.member(0).spec().initialCluster())
        .orThrow();
    List<String> flags =
        new ArrayList<>(cluster.member(cluster.allocateMember()).spec().allFlags());
    assertTrue(flags.remove("--initial-cluster="));
    assertFails(
        ExternalCommand.of(Product.script("tidemark").toString())
            .withArgs(flags.toArray(String[]::new))
            .withArgs("--discovery-token=t", "--discovery-endpoints=" + cluster.endpoint(0))
            .run(TIMEOUT),
        "`member add` and --initial-cluster to join this one");
    addAndJoin(cluster, 1, 0);
  }

  @Test
  @RequiresEtcd37
  void etcdsWalLeadsToTheImportCommand() {
    ProcessCluster etcd = clusters.start(ClusterSpec.of(1, Product.ETCD));
    etcd.client(0).put("key", "value").orThrow();
    etcd.member(0).terminate();
    etcd.member(0).awaitExit(TIMEOUT);
    shell(etcd, "mv m0/member/wal wal");
    MemberSpec spec =
        etcd.member(0).spec().withFlags("--wal-dir=" + etcd.directory().resolve("wal"));
    MemberProcess member = clusters.register(new MemberProcess(Product.TIDEMARK, spec));
    member.setSpec(spec.withFlags("--data-dir=new"));
    failToStart(member, "Set --data-dir to that etcd's data directory to get the import command");
    member.setSpec(spec);
    String dataDir = "--data-dir=" + spec.dataDir() + ".tidemark";
    failToStart(member, "Then start with " + dataDir);
    shell(
        etcd,
        member
            .output()
            .awaitLine("the command", line -> line.matches("  \\S+ import .*"), TIMEOUT));
    member.setSpec(spec.withFlags(dataDir));
    member.start();
    member.awaitReadyLine(TIMEOUT);
    assertHasKey(clusters.register(MemberClient.connect(spec.clientPort())));
  }

  @Test
  @RequiresEtcd37
  void aSnapshotReplacesAnEtcdDirectoryWithoutAV3Backend() {
    ProcessCluster etcd = startWithKey(clusters, ClusterSpec.of(1, Product.ETCD));
    shell(etcd, "cp -a m0 v2; rm v2/member/snap/db");
    MemberSpec spec = etcd.member(etcd.allocateMember()).spec();
    failToStart(
        new MemberProcess(
            Product.TIDEMARK,
            spec.withInitialCluster("m1=" + spec.peerUrl(), List.of("--data-dir=v2"))),
        "save a snapshot with etcdctl and restore it with tidemarkctl snapshot restore");
    Path backup = etcd.directory().resolve("backup.db");
    assertSucceeds(
        EtcdBinaries.etcdctl(
                "--endpoints=" + etcd.endpoint(0), "snapshot", "save", backup.toString())
            .run(TIMEOUT));
    assertHasKey(clusters.start(ClusterSpec.of(1).restoredFrom(backup)).client(0));
  }
}
