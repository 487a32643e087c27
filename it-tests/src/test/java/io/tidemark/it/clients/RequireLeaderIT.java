package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that calls with {@code hasleader} metadata (etcd's {@code WithRequireLeader}) fail when
 * the member loses its leader, but survive a leadership transfer.
 */
@Tag("clients")
class RequireLeaderIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final List<MemberClient> clients = new ArrayList<>();

  @AfterEach
  void closeClients() {
    clients.forEach(MemberClient::close);
  }

  @Test
  void leadershipTransferEndsNoStreamAndRejectsNoCall() throws Exception {
    // A transfer fails if it takes longer than the election timeout, so allow for a slow machine.
    try (TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withNodes(3)
            .withAdditionalArgs("--election-timeout=3000")
            .start()) {
      TidemarkMember first = cluster.awaitLeader();
      TidemarkMember second = cluster.member((first.index() + 1) % 3);
      assertStreamsSurvive(
          cluster.members(),
          () -> first.server().raft().admin().transferLeadership(second.id()).join());
      assertStreamsSurvive(others(cluster, second), second::stop);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lossOfQuorumRejectsNewCallsImmediatelyAndThenEndsStreams(boolean onLeader) throws Exception {
    try (TidemarkCluster cluster = TidemarkCluster.builder().withNodes(3).start()) {
      TidemarkMember member =
          cluster.member((cluster.awaitLeader().index() + (onLeader ? 0 : 1)) % 3);
      MemberClient client = connect(member);
      WatchProbe watch = openWatch(client);
      cluster.isolate(member);
      Await.until(
          "the loss of the leader",
          TIMEOUT,
          () -> !member.server().raft().statusReporter().hasLeader());
      assertNoLeader(client.watch().awaitEnd(TIMEOUT));
      assertFalse(watch.hasEnded(), "open streams must survive for three election timeouts");
      assertNoLeader(watch.awaitEnd(TIMEOUT));
    }
  }

  /** Opens streams before and throughout a transfer, and checks that all of them work after it. */
  private void assertStreamsSurvive(List<TidemarkMember> members, Runnable transfer)
      throws Exception {
    List<MemberClient> memberClients = members.stream().map(this::connect).toList();
    List<WatchProbe> watches = new ArrayList<>();
    List<BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> keepAlives =
        new ArrayList<>();
    Runnable openStreams =
        () -> {
          for (MemberClient client : memberClients) {
            keepAlives.add(openKeepAlive(client));
            watches.add(openWatch(client));
          }
        };
    openStreams.run();
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(transfer, task -> new Thread(task, "transfer").start());
    while (!done.isDone()) {
      openStreams.run();
    }
    done.join();

    long revision = memberClients.get(0).put("key", "value").orThrow().getHeader().getRevision();
    for (WatchProbe watch : watches) {
      watch.awaitRevision(0, revision);
      watch.close();
    }
    for (var keepAlive : keepAlives) {
      keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(7).build());
    }
    for (var keepAlive : keepAlives) {
      assertEquals(7, keepAlive.read(TIMEOUT.toSeconds(), TimeUnit.SECONDS).getID());
      keepAlive.cancel("done", null);
    }
  }

  private static WatchProbe openWatch(MemberClient client) {
    WatchProbe watch = client.watch().create("key", "", 0);
    watch.awaitCreated(0);
    return watch;
  }

  private static BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> openKeepAlive(
      MemberClient client) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    return LeaseGrpc.newBlockingV2Stub(client.channel())
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .leaseKeepAlive();
  }

  private MemberClient connect(TidemarkMember member) {
    MemberClient client = MemberClient.connect(member.clientEndpoint().getPort()).requireLeader();
    clients.add(client);
    return client;
  }

  private static List<TidemarkMember> others(TidemarkCluster cluster, TidemarkMember member) {
    return cluster.members().stream().filter(other -> other != member).toList();
  }

  private static void assertNoLeader(Status status) {
    assertEquals(Status.Code.UNAVAILABLE, status.getCode());
    assertEquals(EtcdError.NO_LEADER.message(), status.getDescription());
  }
}
