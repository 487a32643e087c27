package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Cluster;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.cluster.MemberAddResponse;
import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.chaos.history.HistoryChecker;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests jetcd's cluster client: adds, promotes, updates and removes a member under write load, and
 * checks that invalid changes are rejected.
 */
@Tag("clients")
class JetcdClusterIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(TimeoutScale.scale(TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
  }

  private static void assertRejected(String expectedError, CompletableFuture<?> future) {
    ExecutionException rejection = assertThrows(ExecutionException.class, () -> await(future));
    assertTrue(rejection.toString().contains(expectedError), rejection::toString);
  }

  private static List<Member> listMembers(Cluster clusterClient) throws Exception {
    return await(clusterClient.listMember()).getMembers();
  }

  private static boolean tryPromote(Cluster clusterClient, long id) {
    try {
      var unused = await(clusterClient.promoteMember(id));
      return true;
    } catch (Exception e) {
      assertTrue(
          e.toString().contains("can only promote a learner member which is in sync"), e::toString);
      return false;
    }
  }

  @Test
  void memberLifecycle() throws Exception {
    // The strict check would reject the removal until the new voter has been connected for the
    // health interval.
    ProcessCluster cluster =
        clustersExtension.startEmbedded(ClusterSpec.of(1).flags("--strict-reconfig-check=false"));
    Client client =
        clustersExtension.register(
            Client.builder().endpoints("http://" + cluster.endpoint(0)).build());
    ByteSequence key = ByteSequence.from("jetcd", StandardCharsets.UTF_8);
    await(client.getKVClient().put(key, key));
    try (KvWorkload load = KvWorkload.start("life", List.of(cluster.client(0)), 2, 5, 1)) {
      load.awaitChanges(20, TIMEOUT);
      addPromoteUpdateRemove(cluster, client, key);
      load.awaitChanges(20, TIMEOUT);
      List<KvOperation> history = load.stop();
      long revision = cluster.client(0).get("health").orThrow().getHeader().getRevision();
      EventLog log = new EventLog(ReplicaStates.history(cluster.client(0), revision));
      assertEquals(List.of(), HistoryChecker.check(log, history, "key"));
    }
  }

  private void addPromoteUpdateRemove(ProcessCluster cluster, Client client, ByteSequence key)
      throws Exception {
    Cluster members = client.getClusterClient();
    Member initialMember = listMembers(members).get(0);
    assertEquals("m0", initialMember.getName());
    URI initialMemberUrl = cluster.member(0).spec().peerUrl();
    assertEquals(List.of(initialMemberUrl), initialMember.getPeerURIs());
    assertEquals(List.of(cluster.member(0).spec().clientUrl()), initialMember.getClientURIs());

    int newMember = cluster.allocateMember();
    URI url = cluster.member(newMember).spec().peerUrl();
    assertRejected(
        "etcdserver: Peer URLs already exists", members.addMember(List.of(initialMemberUrl)));
    MemberAddResponse added = await(members.addMember(List.of(url), true));
    long id = added.getMember().getId();
    assertTrue(added.getMember().isLearner());
    assertEquals(2, added.getMembers().size());
    assertRejected(
        "etcdserver: too many learner members in cluster",
        members.addMember(List.of(URI.create("http://127.0.0.1:1")), true));
    assertRejected(
        "etcdserver: can only promote a learner member which is in sync with leader",
        members.promoteMember(id));
    cluster.join(newMember, "m0=" + initialMemberUrl + ",m1=" + url);
    Await.until("the learner to catch up", TIMEOUT, () -> tryPromote(members, id));
    cluster.awaitServing(newMember);
    Member voter =
        listMembers(members).stream().filter(m -> m.getId() == id).findFirst().orElseThrow();
    assertFalse(voter.isLearner());
    assertEquals("m1", voter.getName());
    assertRejected("etcdserver: can only promote a learner member", members.promoteMember(id));

    URI second = URI.create("http://localhost:" + url.getPort());
    assertEquals(2, await(members.updateMember(id, List.of(url, second))).getMembers().size());
    assertEquals(
        List.of(url, second),
        listMembers(members).stream()
            .filter(m -> m.getId() == id)
            .findFirst()
            .orElseThrow()
            .getPeerURIs());

    try (Client other =
        Client.builder().endpoints("http://" + cluster.endpoint(newMember)).build()) {
      assertEquals(2, listMembers(other.getClusterClient()).size());
      assertEquals(1, await(other.getKVClient().get(key)).getCount());
    }
    assertEquals(1, await(members.removeMember(id)).getMembers().size());
    assertRejected("etcdserver: member not found", members.removeMember(id));
    assertEquals(0, cluster.member(newMember).awaitExit(TimeoutScale.scale(TIMEOUT)));
    assertEquals(List.of("m0"), listMembers(members).stream().map(Member::getName).toList());
    await(client.getKVClient().put(key, key));
  }
}
