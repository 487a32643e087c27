package io.tidemark.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.election.NotLeaderException;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.lease.LeaseTimeToLiveResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the lease, lock and election APIs of the Java client jetcd against each member. */
@Tag("clients")
class JetcdLeaseIT {
  private static final long TIMEOUT_SECONDS = 30;

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static final List<Client> CLIENTS = new ArrayList<>();

  @BeforeAll
  static void start() {
    ProcessCluster cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
    for (int i = 0; i < cluster.size(); i++) {
      CLIENTS.add(
          CLUSTERS.register(Client.builder().endpoints("http://" + cluster.endpoint(i)).build()));
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static long grant(int member) throws Exception {
    return await(CLIENTS.get(member).getLeaseClient().grant(60)).getID();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void leases(int member) throws Exception {
    Client client = CLIENTS.get(member);
    Lease leases = client.getLeaseClient();
    long id = grant(member);
    ByteSequence key = bytes("jetcd-leased" + member);
    await(client.getKVClient().put(key, bytes("v"), PutOption.builder().withLeaseId(id).build()));
    LeaseTimeToLiveResponse timeToLive =
        await(leases.timeToLive(id, LeaseOption.builder().withAttachedKeys().build()));
    assertEquals(60, timeToLive.getGrantedTTL());
    assertTrue(
        timeToLive.getTTL() >= 50 && timeToLive.getTTL() <= 60,
        () -> "left: " + timeToLive.getTTL());
    assertEquals(List.of(key), timeToLive.getKeys());
    assertEquals(60, await(leases.keepAliveOnce(id)).getTTL());
    BlockingQueue<LeaseKeepAliveResponse> keepAlives = new ArrayBlockingQueue<>(16);
    try (CloseableClient keepAliveClient =
        leases.keepAlive(id, Observers.observer(keepAlives::offer))) {
      LeaseKeepAliveResponse response = keepAlives.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      assertEquals(60, response == null ? -1 : response.getTTL());
    }
    await(leases.revoke(id));
    assertEquals(0, await(client.getKVClient().get(key)).getCount());
    ExecutionException notFound =
        assertThrows(ExecutionException.class, () -> await(leases.revoke(id)));
    assertTrue(
        String.valueOf(notFound.getMessage()).contains("etcdserver: requested lease not found"),
        notFound::toString);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void locks(int member) throws Exception {
    Lock ownClient = CLIENTS.get(member).getLockClient();
    Lock otherClient = CLIENTS.get((member + 1) % 3).getLockClient();
    ByteSequence name = bytes("jetcd-lock" + member);
    long lease = grant(member);
    long otherLease = grant(member);
    LockResponse held = await(ownClient.lock(name, lease));
    assertEquals(name.toString(UTF_8) + "/" + Long.toHexString(lease), text(held.getKey()));
    CompletableFuture<LockResponse> waiting = otherClient.lock(name, otherLease);
    assertFalse(waiting.isDone());
    await(ownClient.unlock(held.getKey()));
    LockResponse next = await(waiting);
    assertEquals(name.toString(UTF_8) + "/" + Long.toHexString(otherLease), text(next.getKey()));
    await(otherClient.unlock(next.getKey()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void elections(int member) throws Exception {
    Election ownClient = CLIENTS.get(member).getElectionClient();
    Election otherClient = CLIENTS.get((member + 1) % 3).getElectionClient();
    ByteSequence name = bytes("jetcd-election" + member);
    ExecutionException noLeader =
        assertThrows(ExecutionException.class, () -> await(otherClient.leader(name)));
    assertInstanceOf(NoLeaderException.class, noLeader.getCause());
    BlockingQueue<String> observed = new ArrayBlockingQueue<>(16);
    otherClient.observe(
        name,
        new Election.Listener() {
          @Override
          public void onNext(LeaderResponse response) {
            observed.add(text(response.getKv().getValue()));
          }

          @Override
          public void onError(Throwable error) {}

          @Override
          public void onCompleted() {}
        });
    CampaignResponse first = await(ownClient.campaign(name, grant(member), bytes("one")));
    assertEquals("one", observed.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    await(ownClient.proclaim(first.getLeader(), bytes("uno")));
    assertEquals("uno", observed.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    assertEquals("uno", text(await(otherClient.leader(name)).getKv().getValue()));
    CompletableFuture<CampaignResponse> second =
        otherClient.campaign(name, grant(member), bytes("two"));
    await(ownClient.resign(first.getLeader()));
    CampaignResponse elected = await(second);
    assertEquals("two", observed.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    ExecutionException late =
        assertThrows(
            ExecutionException.class,
            () -> await(ownClient.proclaim(first.getLeader(), bytes("late"))));
    assertInstanceOf(NotLeaderException.class, late.getCause());
    await(otherClient.resign(elected.getLeader()));
  }

  private static String text(ByteSequence bytes) {
    return bytes.toString(UTF_8);
  }
}
