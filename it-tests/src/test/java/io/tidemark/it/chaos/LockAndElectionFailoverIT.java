package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.CampaignResponse;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.api.v3electionpb.ResignRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the Lock and Election services while Raft leaders are killed. The lock must never have two
 * holders in revision order, and every contender must eventually acquire it.
 */
class LockAndElectionFailoverIT {
  private static final ByteString NAME = ByteString.copyFromUtf8("contended");
  private static final Duration RPC_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration HOLD_TIME = Duration.ofMillis(100);
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  @Tag("long")
  @Timeout(value = 12, unit = TimeUnit.MINUTES)
  void lockStaysExclusiveAcrossRepeatedLeaderKills() throws Exception {
    contend(200, 4, Duration.ofMinutes(5));
  }

  /**
   * The clients are connected to a follower, and the Raft leader that committed their campaigns is
   * killed.
   */
  @Test
  @Tag("chaos")
  void electionObserverAndCandidateSurviveRaftLeaderKill() throws Exception {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    int leader = cluster.awaitLeader();
    Channel channel = cluster.client(cluster.otherThan(leader)).channel();
    ElectionGrpc.ElectionBlockingStub elections =
        ElectionGrpc.newBlockingStub(channel)
            .withDeadlineAfter(TimeoutScale.scale(RPC_TIMEOUT.multipliedBy(3)));
    for (long lease = 1; lease <= 2; lease++) {
      var unused =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(3600).build());
    }
    LeaderKey first = elections.campaign(campaignRequest(1, "first")).getLeader();
    Iterator<LeaderResponse> observed =
        elections.observe(LeaderRequest.newBuilder().setName(NAME).build());
    assertEquals("first", observed.next().getKv().getValue().toStringUtf8());
    Future<CampaignResponse> second =
        ElectionGrpc.newFutureStub(channel).campaign(campaignRequest(2, "second"));
    try (WatchProbe queue = cluster.client(cluster.otherThan(leader)).watch()) {
      queue.create(ReplicaStates.watchAllFrom(2)).awaitEvents(0, 2);
    }

    cluster.kill(leader);
    cluster.awaitLeader(cluster.allBut(leader));
    assertFalse(second.isDone());
    var resigned = elections.resign(ResignRequest.newBuilder().setLeader(first).build());
    LeaderResponse next = observed.next();
    assertEquals("second", next.getKv().getValue().toStringUtf8());
    assertEquals(
        second.get(RPC_TIMEOUT.toSeconds(), TimeUnit.SECONDS).getLeader().getKey(),
        next.getKv().getKey());
  }

  private static CampaignRequest campaignRequest(long lease, String value) {
    return CampaignRequest.newBuilder()
        .setName(NAME)
        .setLease(lease)
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  private void contend(int contenders, int kills, Duration timeout) throws Exception {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    ExecutorService threads = Executors.newFixedThreadPool(contenders);
    List<Acquisition> acquisitions = new ArrayList<>();
    CountDownLatch remaining = new CountDownLatch(contenders);
    long deadline = System.nanoTime() + TimeoutScale.scale(timeout).toNanos();
    try {
      List<Future<Acquisition>> running = new ArrayList<>();
      for (int i = 0; i < contenders; i++) {
        Contender contender = new Contender(cluster, 0x1000 + i, i % 3, deadline);
        running.add(
            threads.submit(() -> {
              Acquisition acquisition = contender.lockOnce();
              remaining.countDown();
              return acquisition;
            }));
      }
      for (int kill = 1; kill <= kills; kill++) {
        long killAtRemaining = contenders - (long) contenders * kill / (kills + 1);
        while (remaining.getCount() > killAtRemaining && System.nanoTime() - deadline < 0) {
          LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
        }
        int leader = cluster.awaitLeader();
        cluster.kill(leader);
        cluster.awaitLeader(cluster.allBut(leader));
        cluster.restart(leader);
      }
      for (Future<Acquisition> each : running) {
        acquisitions.add(each.get(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS));
      }
    } finally {
      threads.shutdownNow();
    }
    assertEquals(contenders, acquisitions.size());
    assertMutualExclusion(acquisitions, ReplicaStates.assertConsistent(cluster).events());
  }

  /** A lock acquisition: the holder's key and the header revision of the {@code Lock} response. */
  private record Acquisition(ByteString key, long fromRevision) {}

  /** The revisions during which a key was in the lock's wait queue. */
  private record KeyLifetime(long createRevision, long deleteRevision) {}

  private static void assertMutualExclusion(List<Acquisition> acquisitions, List<Event> events) {
    Map<ByteString, List<KeyLifetime>> lifetimes = keyLifetimes(events);
    TreeMap<Long, Long> heldUntil = new TreeMap<>();
    for (Acquisition acquisition : acquisitions) {
      KeyLifetime own =
          lifetimes.getOrDefault(acquisition.key, List.of()).stream()
              .filter(lifetime ->
                  lifetime.createRevision <= acquisition.fromRevision
                      && acquisition.fromRevision < lifetime.deleteRevision)
              .findFirst()
              .orElseThrow(() ->
                  new AssertionError(
                      "acquired the lock without a key in the wait queue: " + acquisition));
      for (List<KeyLifetime> others : lifetimes.values()) {
        for (KeyLifetime other : others) {
          assertTrue(
              other.createRevision >= own.createRevision
                  || other.deleteRevision <= acquisition.fromRevision,
              () -> acquisition + " acquired the lock before " + other + " was deleted");
        }
      }
      heldUntil.put(acquisition.fromRevision, own.deleteRevision);
    }
    long freeFromRevision = 0;
    for (Map.Entry<Long, Long> held : heldUntil.entrySet()) {
      long from = held.getKey();
      long before = freeFromRevision;
      assertTrue(
          from >= freeFromRevision,
          () ->
              "acquired at revision "
                  + from
                  + " while the previous holder held it until "
                  + before);
      freeFromRevision = held.getValue();
    }
  }

  private static Map<ByteString, List<KeyLifetime>> keyLifetimes(List<Event> events) {
    Map<ByteString, List<KeyLifetime>> lifetimes = new HashMap<>();
    Map<ByteString, Long> open = new HashMap<>();
    for (Event event : events) {
      ByteString key = event.getKv().getKey();
      if (!key.startsWith(NAME)) {
        continue;
      }
      if (event.getType() == Event.EventType.PUT) {
        open.putIfAbsent(key, event.getKv().getModRevision());
      } else {
        Long createRevision = open.remove(key);
        lifetimes
            .computeIfAbsent(key, k -> new ArrayList<>())
            .add(
                new KeyLifetime(
                    createRevision == null ? 0 : createRevision, event.getKv().getModRevision()));
      }
    }
    open.forEach((key, createRevision) ->
        lifetimes
            .computeIfAbsent(key, k -> new ArrayList<>())
            .add(new KeyLifetime(createRevision, Long.MAX_VALUE)));
    lifetimes
        .values()
        .forEach(list -> list.sort(Comparator.comparingLong(KeyLifetime::createRevision)));
    return lifetimes;
  }

  /**
   * A client that acquires and releases the lock once, moving to the next member after a failure.
   */
  private static final class Contender {
    private final ProcessCluster cluster;
    private final long lease;
    private final long deadline;
    private int member;

    Contender(ProcessCluster cluster, long lease, int member, long deadline) {
      this.cluster = cluster;
      this.lease = lease;
      this.member = member;
      this.deadline = deadline;
      var unused =
          LeaseGrpc.newBlockingStub(cluster.client(member).channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(3600).build());
    }

    Acquisition lockOnce() {
      LockRequest request = LockRequest.newBuilder().setName(NAME).setLease(lease).build();
      LockResponse response = retryUntilSuccess(stub -> stub.lock(request));
      Acquisition acquisition =
          new Acquisition(response.getKey(), response.getHeader().getRevision());
      LockSupport.parkNanos(HOLD_TIME.toNanos());
      UnlockRequest unlock = UnlockRequest.newBuilder().setKey(response.getKey()).build();
      var unused = retryUntilSuccess(stub -> stub.unlock(unlock));
      return acquisition;
    }

    private <T> T retryUntilSuccess(
        java.util.function.Function<LockGrpc.LockBlockingStub, T> call) {
      while (true) {
        MemberClient client = cluster.client(member);
        client.resetConnectBackoff();
        try {
          return call.apply(
              LockGrpc.newBlockingStub(client.channel())
                  .withDeadlineAfter(RPC_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (StatusRuntimeException e) {
          if (System.nanoTime() - deadline > 0) {
            throw e;
          }
          member = (member + 1) % 3;
          LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
        }
      }
    }
  }
}
