package io.tidemark.it.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs a seeded load on a real etcd while members of both clusters are killed, and then kills the
 * promotion at each of its steps. The seed fixes the requests and the faults, but not their timing.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class StandbyChaosIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private final AtomicBoolean done = new AtomicBoolean();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong compacted = new AtomicLong(1);

  @AfterEach
  void stop() {
    done.set(true);
    Failpoint.AFTER_FENCE_SOURCE.disable();
    Failpoint.BEFORE_PROMOTE_STANDBY.disable();
  }

  @Test
  void bothHistoriesAreEqual() throws InterruptedException {
    run(1, 1);
  }

  @Tag("long")
  @Test
  void bothHistoriesAreEqualWithAFreshSeed() throws InterruptedException {
    run(Long.getLong("it.seed", System.nanoTime()), 6);
  }

  private void run(long seed, int rounds) throws InterruptedException {
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    ProcessCluster source =
        clusters.start(
            ClusterSpec.of(3, Product.ETCD)
                .flags("--heartbeat-interval=50", "--election-timeout=500"));
    Random requests = new Random(random.nextLong());
    CompletableFuture<Void> load =
        CompletableFuture.runAsync(() -> write(source, requests), Thread.ofVirtual()::start);
    ProcessCluster standby = clusters.startWithFailpoints(Standbys.of(source, 3));
    Standbys.awaitRevision(standby.client(0));

    for (int round = 0; round < rounds; round++) {
      List<Runnable> faults =
          new ArrayList<>(
              List.of(
                  () -> restart(source, source.awaitLeader()),
                  () -> restart(standby, standby.awaitLeader()),
                  () -> deleteMuchAndKillTheLeader(source, standby),
                  () -> compactWhileTheStandbyIsDown(source, standby)));
      Collections.shuffle(faults, random);
      for (Runnable fault : faults) {
        fault.run();
        long before = acknowledged.get();
        assertTrue(Standbys.awaitRevision(standby.client(random.nextInt(3))) >= before);
      }
    }
    killPromotion(standby, random.nextInt(3), Failpoint.AFTER_FENCE_SOURCE);
    killPromotion(standby, random.nextInt(3), Failpoint.BEFORE_PROMOTE_STANDBY);
    assertFalse(standby.client(0).put("early", "").isSuccess());
    long revision =
        Standbys.console(standby.client(0))
            .promoteStandby(PromoteStandbyRequest.getDefaultInstance())
            .getRevision();
    done.set(true);
    load.join();

    assertTrue(revision >= acknowledged.get());
    assertEquals(revision, Standbys.awaitRevision(source.client(0)));
    assertFalse(source.client(0).put("late", "").isSuccess());
    long first = oldestReadable(source.client(0), revision);
    for (MemberClient member : standby.clients()) {
      Standbys.assertEqualHistories(source.client(0), member, first, revision);
    }
    Map<Long, Long> leases = Standbys.grantedTtls(source.client(0));
    Map<Long, Long> copies = Standbys.grantedTtls(standby.client(0));
    leases.values().removeIf(ttl -> ttl < 1000); // the short ones now expire on one side only
    copies.values().removeIf(ttl -> ttl < 1000);
    assertEquals(leases, copies);
    assertTrue(standby.client(1).put("new", "").orThrow().getHeader().getRevision() > revision);
  }

  /** A compaction whose call has failed may have taken effect. */
  private long oldestReadable(MemberClient source, long last) {
    return LongStream.rangeClosed(compacted.get(), last)
        .filter(revision -> ReplicaStates.isReadableLocally(source, revision))
        .findFirst()
        .orElseThrow();
  }

  private static void restart(ProcessCluster cluster, int member) {
    cluster.kill(member);
    cluster.awaitLeader(cluster.allBut(member));
    cluster.restart(member);
  }

  private static void deleteMuchAndKillTheLeader(ProcessCluster source, ProcessCluster standby) {
    Standbys.fill(source.client(0), "large/");
    int leader = standby.awaitLeader();
    source.client(0).delete(Standbys.deletePrefix("large/")).orThrow();
    Await.untilTransient(
        "a load",
        Standbys.TIMEOUT,
        () -> {
          CallResult<RangeResponse> read =
              standby
                  .client(leader)
                  .range(Standbys.everything().setSerializable(true).setCountOnly(true).build());
          return !read.isSuccess() || read.orThrow().getCount() < 1000;
        });
    restart(standby, leader);
  }

  private void compactWhileTheStandbyIsDown(ProcessCluster source, ProcessCluster standby) {
    standby.all().forEach(standby::kill);
    long down = acknowledged.get();
    Await.until("further writes", Standbys.TIMEOUT, () -> acknowledged.get() > down + 50);
    compact(source.client(0), acknowledged.get());
    standby.restartAll(standby.all());
  }

  private static void killPromotion(ProcessCluster standby, int member, Failpoint step)
      throws InterruptedException {
    CountDownLatch reached = new CountDownLatch(1);
    CompletableFuture<Void> killed = new CompletableFuture<>();
    step.enable(() -> {
      reached.countDown();
      killed.join();
      throw new IllegalStateException("killed");
    });
    var call =
        ConsoleGrpc.newFutureStub(standby.client(member).interceptedChannel())
            .promoteStandby(PromoteStandbyRequest.getDefaultInstance());
    assertTrue(reached.await(Standbys.TIMEOUT.toSeconds(), TimeUnit.SECONDS), call::toString);
    standby.kill(member);
    killed.complete(null);
    step.disable();
    standby.restart(member);
  }

  private void write(ProcessCluster source, Random random) {
    while (!done.get()) {
      MemberClient client = source.client(random.nextInt(3)).withTimeout(Duration.ofSeconds(1));
      try {
        writeOnce(client, random);
      } catch (StatusRuntimeException expected) {
        // The member is down or fenced, or the lease exists or does not.
      }
      LockSupport.parkNanos(2_000_000);
    }
  }

  private void writeOnce(MemberClient client, Random random) {
    long lease = 1 + random.nextInt(8);
    String key = "key/" + random.nextInt(200);
    int choice = random.nextInt(400);
    if (choice == 0) {
      compact(client, acknowledged.get() - 200 - random.nextInt(200));
    } else if (choice < 30) {
      long ttl = lease % 2 == 0 ? 1 : 1000 + random.nextInt(1000);
      var unused =
          client
              .lease()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(ttl).build());
    } else if (choice < 35) {
      var unused = client.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    } else {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      if (choice < 70) {
        txn.addSuccessBuilder().setRequestDeleteRange(Standbys.deletePrefix(key));
      }
      for (int i = random.nextInt(3); i >= 0; i--) {
        String name = (choice < 70 ? "other/" : key + "/") + i;
        txn.addSuccess(Standbys.put(name, "v" + random.nextInt(), choice % 4 == 0 ? lease : 0));
      }
      if (client.txn(txn.build())
          instanceof CallResult.Success<TxnResponse>(TxnResponse response)) {
        acknowledged.accumulateAndGet(response.getHeader().getRevision(), Math::max);
      }
    }
  }

  private void compact(MemberClient client, long revision) {
    if (revision > 1 && client.compact(revision).isSuccess()) {
      compacted.accumulateAndGet(revision, Math::max);
    }
  }
}
