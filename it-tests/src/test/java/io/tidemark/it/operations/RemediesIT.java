package io.tidemark.it.operations;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.awaitLog;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Provokes errors that need a process or a cluster, and follows their remedies. */
@Tag("long")
class RemediesIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void anUnfinishedRestoreIsRunAgain() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    cluster.client(0).put("key", "value").orThrow();
    Path snapshot = cluster.directory().resolve("backup.db");
    assertTrue(
        tidemarkctl("--endpoints=" + cluster.endpoint(0), "snapshot", "save", snapshot.toString()));
    cluster.kill(0);
    MemberProcess member = cluster.member(0);
    Path data = member.spec().dataDir();
    Directories.deleteRecursively(data);
    cluster.restoreFrom(0, snapshot);
    Files.move(data.resolve("member"), data.resolve("member.restoring"));

    member.start();
    awaitLog(member, "Run the restore or import command again");
    assertEquals(1, member.awaitExit(TIMEOUT));
    cluster.restoreFrom(0, snapshot);
    cluster.restart(0);
    assertHasKey(cluster.client(0));
  }

  @Test
  void aMemberJoinsOnceTheLeaderHasAutopilot() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    cluster.client(0).put("key", "value").orThrow();
    MemberProcess first = cluster.member(0);
    MemberProcess joiner = cluster.member(cluster.allocateMember());
    joiner.setSpec(
        joiner.spec().withInitialCluster(first.spec().initialCluster(), List.of("--autopilot")));
    joiner.start();
    awaitLog(joiner, "set the flag on every member");
    first.kill();
    first.setSpec(first.spec().withFlags("--autopilot"));
    cluster.restart(0);
    cluster.awaitServing(1);
    assertHasKey(cluster.client(1));
  }

  @Test
  void membersThatLostAllVolumesRestoreABackupOrStartEmpty() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(2).flags("--autopilot"));
    String archive = cluster.directory().resolve("archive").toString();
    List<MemberSpec> specs = List.of(cluster.member(0).spec(), cluster.member(1).spec());
    cluster.client(0).put("key", "value").orThrow();
    restartAll(cluster, specs, "--backup-url=" + archive);
    Await.until("a backup", TIMEOUT, () -> tidemarkctl("backup", "list", archive));

    for (String remedy : List.of("--restore-url=" + archive, "--initial-cluster-state=new")) {
      cluster.all().forEach(cluster::kill);
      for (int i : cluster.all()) {
        cluster.eraseData(i);
        cluster.member(i).setSpec(specs.get(i).withFlags("--initial-cluster-state=existing"));
        cluster.member(i).start();
      }
      awaitLog(cluster.member(0), "to restore a backup, set --restore-url");
      restartAll(cluster, specs, remedy);
      assertEquals(
          remedy.contains("restore") ? 1 : 0, cluster.client(1).get("key").orThrow().getCount());
    }
  }

  @Test
  void aVolumeAtAnotherPeerUrlStartsAsACopyOrAfterMemberUpdate() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3).flags("--autopilot"));
    cluster.client(2).put("key", "value").orThrow();
    long id = cluster.client(2).status().orThrow().getHeader().getMemberId();
    cluster.kill(2);
    cluster.awaitLeader(Set.of(0, 1));
    String volume = cluster.member(2).spec().dataDir().toString();
    assertEquals(
        0, ExternalCommand.of("cp", "-a", volume, volume + ".copy").run(TIMEOUT).exitCode());

    int moved =
        failToStartOn(
            cluster, volume, "," + cluster.member(0).spec().initialCluster().split(",", -1)[0]);
    cluster.client(0).memberUpdate(id, cluster.member(moved).spec().peerUrl()).orThrow();
    cluster.restart(moved);
    assertHasKey(cluster.client(moved));

    int copy = failToStartOn(cluster, volume + ".copy", "");
    cluster.member(copy).setSpec(cluster.member(copy).spec().withFlags("--force-new-cluster"));
    cluster.restart(copy);
    assertHasKey(cluster.client(copy));
    assertEquals(1, cluster.client(copy).memberList().orThrow().getMembersCount());
    assertEquals(3, cluster.client(0).memberList().orThrow().getMembersCount());
  }

  /** Returns the index of a new member, which has rejected the volume of another. */
  private static int failToStartOn(ProcessCluster cluster, String volume, String otherMembers) {
    int index = cluster.allocateMember();
    MemberProcess member = cluster.member(index);
    MemberSpec spec = member.spec();
    member.setSpec(
        spec.withInitialCluster(
            spec.name() + "=" + spec.peerUrl() + otherMembers,
            List.of("--autopilot", "--data-dir=" + volume)));
    member.start();
    awaitLog(member, "belongs to the member with the peer URLs");
    assertEquals(1, member.awaitExit(TIMEOUT));
    return index;
  }

  @Test
  void theJvmFlagsInTheWarningAllowALargerRequestLimit() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    MemberProcess member = cluster.member(0);
    member.kill();
    MemberSpec spec = member.spec().withFlags("--max-request-bytes=8388608");
    member.setSpec(spec.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", "-Xmx192m")));
    cluster.restart(0);
    String flags = "-Xmx432m -XX:MaxDirectMemorySize=256m";
    awaitLog(
        member, "so 4194304 is used; give the member more memory, or run the JVM with " + flags);
    cluster.client(0).put("key", "v".repeat(4_190_000)).orThrow();
    String error = cluster.client(0).put("key", "v".repeat(4_200_000)).toString();
    assertTrue(error.contains("etcdserver: request is too large"), error);
    member.kill();
    member.setSpec(spec.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", flags)));
    cluster.restart(0);
    cluster.client(0).put("key", "v".repeat(8_000_000)).orThrow();
  }

  @Test
  @RequiresEtcd37
  void etcdsProxiesWorkInFrontOfAMember() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    for (String proxy : List.of("gateway", "grpc-proxy")) {
      int port = PortAllocator.allocate();
      String[] arguments = {
        proxy, "start", "--endpoints=" + cluster.endpoint(0), "--listen-addr=127.0.0.1:" + port
      };
      ExternalCommand.Result refused =
          ExternalCommand.of(Product.script("tidemark").toString())
              .withArgs(arguments)
              .run(TIMEOUT);
      assertEquals(2, refused.exitCode());
      assertTrue(refused.err().contains("run it with etcd's own binary"), refused::describe);
      try (ExternalCommand.Running unused =
              ExternalCommand.of(EtcdBinaries.directory().resolve("etcd").toString())
                  .withArgs(arguments)
                  .start(cluster.directory().resolve(proxy + ".log"));
          MemberClient client = MemberClient.connect(port)) {
        Await.until(proxy, TIMEOUT, () -> client.put("key", "value").isSuccess());
        assertHasKey(client);
      }
    }
  }

  private static void restartAll(ProcessCluster cluster, List<MemberSpec> specs, String flag) {
    for (int i : cluster.all()) {
      cluster.kill(i);
      cluster.member(i).setSpec(specs.get(i).withFlags(flag));
    }
    cluster.restartAll(cluster.all());
  }

  /** Returns whether the command succeeded. */
  private static boolean tidemarkctl(String... arguments) {
    ExternalCommand command = ExternalCommand.of(Product.script("tidemarkctl").toString());
    return command.withArgs(arguments).run(TIMEOUT).exitCode() == 0;
  }
}
