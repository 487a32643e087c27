package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.chaos.nemesis.StraceInjector;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests lease expiry while leaders are killed and paused. A lease must not expire less than one TTL
 * after its last acknowledged keep-alive was sent, nor much later than that.
 */
class LeaseExpiryIT {
  private static final long TTL_SECONDS = 4;

  /** One election (3 s), the TTL and the election timeout that follow it, and a margin (1 s). */
  private static final Duration MAX_EXPIRY_DELAY =
      TimeoutScale.scale(Duration.ofSeconds(3 + TTL_SECONDS + 1 + 1));

  private static final Duration RPC_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofMillis(500);
  private static final Duration PAUSE_DURATION = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final ByteString KEY_PREFIX = ByteString.copyFromUtf8("life/");
  private static final ByteString KEY_RANGE_END = ByteString.copyFromUtf8("life0");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  @Tag("long")
  void leasesExpireOnTimeAcrossRepeatedLeaderFailures() throws Exception {
    runRounds(60, 5);
  }

  /** The leader is deposed, and then cannot even persist the new term. */
  @Test
  @Tag("long")
  void keepAlivesPassThroughAMemberWhoseDiskStalls(@TempDir Path directory) {
    assumeTrue(StraceInjector.isAvailable(), "needs strace");
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    int stalled = cluster.awaitLeader();
    try (var stall =
        new StraceInjector(
            cluster.member(stalled).pid(), "delay_enter=60s", directory.resolve("trace"))) {
      MemberClient writer = cluster.client(cluster.otherThan(stalled)).withTimeout(RPC_TIMEOUT);
      long stalledId = cluster.client(stalled).status().orThrow().getHeader().getMemberId();
      Await.until(
          "a new leader",
          TIMEOUT,
          () ->
              writer.put("key", "").isSuccess()
                  && writer.status().orThrow().getLeader() != stalledId);
      LeaseHolder holder = new LeaseHolder(cluster, 100, cluster.otherThan(stalled));
      holder.member = stalled;
      holder.headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");

      // For longer than the member counts as having had a leader recently.
      for (int i = 0; i < 20; i++) {
        assertEquals(TTL_SECONDS, holder.renew());
        LockSupport.parkNanos(KEEP_ALIVE_INTERVAL.toNanos() / 2);
      }
    }
  }

  /**
   * Each round kills the leader and pauses its successor, while some holders stop sending
   * keep-alives.
   */
  private void runRounds(int leases, int rounds) throws Exception {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    List<LeaseHolder> holders = new ArrayList<>();
    for (int i = 0; i < leases; i++) {
      holders.add(new LeaseHolder(cluster, 100 + i, i % 3));
    }
    ExecutorService threads = Executors.newFixedThreadPool(leases + 3);
    try {
      List<Future<?>> running = new ArrayList<>();
      holders.forEach(leaseHolder -> running.add(threads.submit(leaseHolder::keepAlive)));
      for (int member = 0; member < 3; member++) {
        MemberClient client = cluster.client(member);
        running.add(threads.submit(() -> pollKeys(client, holders)));
      }
      int stoppedPerRound = leases / (rounds + 1);
      for (int round = 0; round < rounds; round++) {
        List<LeaseHolder> stopping =
            holders.subList(round * stoppedPerRound, (round + 1) * stoppedPerRound);
        killThenPauseLeader(cluster, holders, stopping);
        stopping.forEach(LeaseHolder::awaitExpiry);
      }
      holders.forEach(LeaseHolder::stop);
      holders.forEach(LeaseHolder::awaitExpiry);
      for (Future<?> each : running) {
        each.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
    System.out.printf(
        "expiry delay beyond the TTL in ms, from the last acknowledged keep-alive: %s; from"
            + " the last attempt: %s%n",
        holders.stream()
            .mapToLong(h -> h.timePastTtl(h.lastAckedSentAtNanos).toMillis())
            .summaryStatistics(),
        holders.stream()
            .mapToLong(h -> h.timePastTtl(h.lastAttemptAtNanos.get()).toMillis())
            .summaryStatistics());
    holders.forEach(LeaseHolder::assertExpiredOnTime);
  }

  /**
   * The leases of {@code stopping} expire during the next election, or as the paused leader
   * resumes.
   */
  private static void killThenPauseLeader(
      ProcessCluster cluster, List<LeaseHolder> all, List<LeaseHolder> stopping) {
    int killed = cluster.awaitLeader();
    cluster.kill(killed);
    int paused = cluster.awaitLeader(cluster.allBut(killed));
    cluster.restart(killed);
    stopping.forEach(LeaseHolder::stop);
    cluster.member(paused).pause();
    cluster.awaitLeader(cluster.allBut(paused));
    LockSupport.parkNanos(PAUSE_DURATION.toNanos());
    cluster.member(paused).resume();
    all.forEach(leaseHolder -> leaseHolder.onMemberResumed(paused));
  }

  /**
   * Records when each key disappears by polling one member with linearizable range reads. The reads
   * fail while there is no leader, but no lease can expire then either.
   */
  private static void pollKeys(MemberClient anyClient, List<LeaseHolder> holders) {
    MemberClient client = anyClient.withTimeout(RPC_TIMEOUT);
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(KEY_PREFIX)
            .setRangeEnd(KEY_RANGE_END)
            .setKeysOnly(true)
            .build();
    while (holders.stream().anyMatch(leaseHolder -> !leaseHolder.isExpired())) {
      client.resetConnectBackoff();
      var read = client.range(all);
      if (read.isSuccess()) {
        Set<String> presentKeys =
            read.orThrow().getKvsList().stream()
                .map(keyValue -> keyValue.getKey().toStringUtf8())
                .collect(Collectors.toSet());
        holders.stream()
            .filter(h -> !presentKeys.contains(h.key()))
            .forEach(LeaseHolder::markExpired);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }

  /** A client with one lease and one key. It moves to the next member when a keep-alive fails. */
  private static final class LeaseHolder {
    final ProcessCluster cluster;
    final long lease;
    private final AtomicLong expiredAtNanos = new AtomicLong();
    private volatile boolean stopped;

    /** The time at which the last acknowledged keep-alive was sent. */
    private volatile long lastAckedSentAtNanos;

    /** The latest time at which a keep-alive, acknowledged or not, may have renewed the lease. */
    private final AtomicLong lastAttemptAtNanos = new AtomicLong();

    private final Set<Integer> membersWithUnackedRenewal = ConcurrentHashMap.newKeySet();
    private final Metadata headers = new Metadata();
    private int member;

    LeaseHolder(ProcessCluster cluster, long lease, int member) {
      this.cluster = cluster;
      this.lease = lease;
      this.member = member;
      this.lastAckedSentAtNanos = System.nanoTime();
      var unused =
          LeaseGrpc.newBlockingStub(cluster.client(member).channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build());
      lastAttemptAtNanos.set(System.nanoTime());
      assertTrue(
          cluster
              .client(member)
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8(key()))
                      .setLease(lease)
                      .build())
              .isSuccess());
    }

    String key() {
      return "life/" + lease;
    }

    boolean isExpired() {
      return expiredAtNanos.get() != 0;
    }

    /** Records the first time at which the key was observed to be deleted. */
    void markExpired() {
      expiredAtNanos.compareAndSet(0, System.nanoTime());
    }

    void stop() {
      stopped = true;
    }

    /** A resumed member may still process a keep-alive that has already timed out on the client. */
    void onMemberResumed(int resumedMember) {
      if (membersWithUnackedRenewal.contains(resumedMember)) {
        lastAttemptAtNanos.accumulateAndGet(System.nanoTime(), Math::max);
      }
    }

    void keepAlive() {
      while (!stopped && !isExpired()) {
        long sentAt = System.nanoTime();
        long ttl = renew();
        lastAttemptAtNanos.set(System.nanoTime());
        if (ttl > 0) {
          assertEquals(TTL_SECONDS, ttl);
          lastAckedSentAtNanos = sentAt;
          membersWithUnackedRenewal.remove(member);
        } else if (ttl == 0) {
          return;
        } else {
          membersWithUnackedRenewal.add(member);
          member = (member + 1) % 3;
        }
        LockSupport.parkNanos(KEEP_ALIVE_INTERVAL.toNanos());
      }
    }

    /** Sends one keep-alive and returns the TTL in the response, or -1 if the call failed. */
    private long renew() {
      MemberClient client = cluster.client(member);
      client.resetConnectBackoff();
      BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
          LeaseGrpc.newBlockingV2Stub(client.channel())
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
              .withDeadlineAfter(RPC_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .leaseKeepAlive();
      try {
        call.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        LeaseKeepAliveResponse response = call.read();
        return response == null ? -1 : response.getTTL();
      } catch (io.grpc.StatusException | StatusRuntimeException e) {
        return -1;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return -1;
      } finally {
        call.cancel("keep-alive finished", null);
      }
    }

    void awaitExpiry() {
      Await.until(key() + " to expire", TIMEOUT, this::isExpired);
    }

    /** Returns how long after {@code nanos} plus the TTL the lease expired. */
    Duration timePastTtl(long nanos) {
      return Duration.ofNanos(expiredAtNanos.get() - nanos).minusSeconds(TTL_SECONDS);
    }

    void assertExpiredOnTime() {
      Duration early = timePastTtl(lastAckedSentAtNanos).negated();
      assertTrue(early.compareTo(Duration.ZERO) <= 0, () -> key() + " expired " + early + " early");
      Duration late = timePastTtl(lastAttemptAtNanos.get());
      assertTrue(late.compareTo(MAX_EXPIRY_DELAY) <= 0, () -> key() + " expired " + late + " late");
    }
  }
}
