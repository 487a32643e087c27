package io.tidemark.testkit;

import static io.tidemark.testkit.StringKvClient.read;
import static io.tidemark.testkit.StringKvClient.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.Client;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
class AddRemoveMemberTest {
  /** Asserts the names of the voters, as the test kit and each running member report them. */
  private static void assertMembers(TidemarkCluster cluster, int... indexes) {
    List<String> names = IntStream.of(indexes).sorted().mapToObj(i -> "tidemark-" + i).toList();
    assertEquals(names, cluster.members().stream().map(TidemarkMember::name).toList());
    assertEquals(names.size(), cluster.clientEndpoints().size());
    for (TidemarkMember member : cluster.members()) {
      if (member.isRunning()) {
        assertEquals(
            names,
            member.server().raft().admin().members().stream()
                .map(entry -> entry.getIsLearner() ? "learner" : entry.getName())
                .sorted()
                .toList());
      }
    }
  }

  @Test
  void everyInitialMemberCanBeReplaced(@TempDir Path directory) throws Exception {
    ClusterBuilder builder = TidemarkCluster.builder().withDataDirectory(directory);
    try (TidemarkCluster cluster = builder.start()) {
      write(cluster.member(0), "k", "1");
      assertThrows(IllegalStateException.class, () -> cluster.removeMember(cluster.member(0)));
      TidemarkMember leader = cluster.awaitLeader();
      TidemarkMember added = cluster.addMember();
      cluster.removeMember(leader);
      assertMembers(cluster, 1);
      assertEquals(List.of("1"), read(added, "k"));
      cluster.removeMember(leader);
      assertThrows(IllegalStateException.class, leader::start);
      cluster.addMember();
      cluster.kill();
      cluster.members().forEach(TidemarkMember::start);
      assertMembers(cluster, 1, 2);
    }
    try (TidemarkCluster reopened = builder.start()) {
      assertMembers(reopened, 1, 2);
      assertEquals(List.of("1"), read(reopened.member(2), "k"));
    }
  }

  @Test
  void changesNeedOnlyAQuorumAndNoCredentials(@TempDir Path directory) throws Exception {
    Path password = Files.writeString(directory.resolve("password"), "secret");
    try (TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withNodes(3)
            .withSsl(true)
            .withAdditionalArgs("--client-cert-auth", "--root-password-file=" + password)
            .withMemberArgs(4, "--max-txn-ops=many")
            .start()) {
      cluster.member(0).kill();
      assertThrows(IllegalStateException.class, () -> cluster.removeMember(cluster.member(1)));
      cluster.isolate(cluster.member(0));
      assertFalse(cluster.relayNetwork.areConnected(0, cluster.addMember().index()));
      assertThrows(IllegalArgumentException.class, cluster::addMember);
      cluster.heal();
      cluster.member(0).start();
      assertMembers(cluster, 0, 1, 2, 3);
      cluster.member(1).kill();
      cluster.removeMember(cluster.member(1));
      assertMembers(cluster, 0, 2, 3);
      cluster.partition();
      assertThrows(IllegalStateException.class, cluster::addMember);
      assertMembers(cluster, 0, 2, 3);
    }
  }

  @Test
  void aClientCanAddAMemberRightAfterTheStart() throws Exception {
    try (TidemarkCluster cluster = TidemarkCluster.builder().withNodes(3).start();
        StringKvClient kv = StringKvClient.connect(cluster)) {
      TidemarkMember learner = cluster.createMember();
      kv.client.getClusterClient().addMember(List.of(learner.peerEndpoint()), true).get();
      learner.start();
      assertTrue(learner.server().ready().isDone());
    }
  }

  @Test
  void aClientCanChangeTheMembership() throws Exception {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start();
        StringKvClient kv = StringKvClient.connect(cluster)) {
      Client client = kv.client;
      TidemarkMember learner = cluster.createMember();
      client.getClusterClient().addMember(List.of(learner.peerEndpoint()), true).get();
      learner.start();
      assertTrue(learner.server().ready().isDone());

      client.getClusterClient().removeMember(learner.id()).get();
      learner.server().terminated().get();
      TidemarkMember voter = cluster.createMember();
      assertThrows(IllegalStateException.class, voter::start);
      cluster.restart();
      assertFalse(learner.isRunning());
      kv.get("k");
      client.getClusterClient().addMember(List.of(voter.peerEndpoint())).get();
      voter.start();
      cluster.removeMember(learner);
      assertMembers(cluster, 0, 2);
      write(voter, "k", "1");
    }
  }
}
