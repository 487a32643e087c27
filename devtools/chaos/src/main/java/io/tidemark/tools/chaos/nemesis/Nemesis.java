package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.chaos.nemesis.FileFault.Damage;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Injects faults into a cluster, like Jepsen's nemesis. Faults never overlap: each is healed before
 * the next begins.
 *
 * <p>Not thread-safe.
 */
public final class Nemesis {
  /**
   * The time after healing within which all members must be serving and caught up. It only detects
   * a hang: five members that start together on two cores can need more than 30 s.
   */
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  /** The index of the member that gets a small disk for {@link FaultKind#DISK_FULL}. */
  public static final int SMALL_DISK_MEMBER = 0;

  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  private final ProcessCluster cluster;

  public Nemesis(ProcessCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Injects a fault, heals it after its duration, and waits for all members to recover.
   *
   * @return the record of the fault; an ineffective fault or a recovery timeout is reported there
   *     instead of being thrown
   */
  public FaultRecord execute(ScheduledFault scheduledFault) {
    int leader = cluster.awaitLeader();
    Random random = new Random(scheduledFault.seed());
    int target =
        scheduledFault.role() == ScheduledFault.Role.LEADER
            ? leader
            : randomFollower(leader, random);
    // The target of a BRIDGE partition stays connected to both halves. A leader in that position
    // would be unaffected, so choose a follower instead.
    boolean bridge = scheduledFault.kind() == FaultKind.BRIDGE && target == leader;
    Fault fault =
        createFault(scheduledFault, bridge ? randomFollower(leader, random) : target, random);
    long startNanos = System.nanoTime();
    fault.inject();
    long failoverMillis =
        fault.forcesElection() && fault.targets().contains(leader)
            ? measureFailoverMillis(fault, startNanos)
            : -1;
    while (System.nanoTime() - startNanos < scheduledFault.duration().toNanos()) {
      LockSupport.parkNanos(10_000_000);
    }
    String evidence = fault.evidence();
    fault.heal();
    long healedNanos = System.nanoTime();
    long ready = awaitReady() ? System.nanoTime() : 0;
    if (ready != 0 && !evidence.isEmpty()) {
      evidence = fault.evidenceAfterRecovery(evidence);
    }
    return new FaultRecord(
        scheduledFault,
        names(fault.targets()),
        startNanos,
        healedNanos,
        ready,
        failoverMillis,
        evidence);
  }

  private int randomFollower(int leader, Random random) {
    return List.copyOf(cluster.allBut(leader)).get(random.nextInt(cluster.size() - 1));
  }

  private static String names(Set<Integer> members) {
    return members.stream().sorted().map(member -> "m" + member).collect(Collectors.joining("+"));
  }

  private Fault createFault(ScheduledFault scheduledFault, int target, Random random) {
    return switch (scheduledFault.kind()) {
      case KILL -> ProcessFault.kill(cluster, Set.of(target));
      case BLACKOUT -> ProcessFault.kill(cluster, cluster.all());
      case POWER_LOSS -> new PowerLossFault(cluster, Set.of(target), random);
      case POWER_OUTAGE -> new PowerLossFault(cluster, cluster.all(), random);
      case PAUSE -> ProcessFault.pause(cluster, target);
      case CLOCK_JUMP -> new ClockJumpFault(cluster, target, random);
      case ISOLATE -> NetworkFault.isolate(cluster, target);
      case ONE_WAY -> NetworkFault.oneWay(cluster, target, random);
      case BLOCK_INBOUND -> NetworkFault.blockInbound(cluster, target);
      case BLOCK_OUTBOUND -> NetworkFault.blockOutbound(cluster, target);
      case BRIDGE -> NetworkFault.bridge(cluster, target, random);
      case SPLIT -> NetworkFault.split(cluster, target, random);
      case DELAY -> NetworkFault.delay(cluster, target, random);
      case LOSS -> NetworkFault.loss(cluster, random);
      case ROLLING_RESTART -> new RollingRestartFault(cluster, random);
      case REPLACE -> new MemberReplacementFault(cluster, target);
      case WIPE -> new DiskWipeFault(cluster, target);
      case INSTALL -> new SnapshotInstallFault(cluster, target, /* kill= */ true);
      case ISOLATE_INSTALL -> new SnapshotInstallFault(cluster, target, /* kill= */ false);
      case DISK_FULL -> new DiskFullFault(cluster, SMALL_DISK_MEMBER);
      case FSYNC_ERROR -> FsyncFault.error(cluster, target);
      case SLOW_DISK ->
          FsyncFault.delay(cluster, target, Duration.ofMillis(10 + random.nextInt(100)));
      case DISK_STALL -> FsyncFault.delay(cluster, target, Duration.ofSeconds(3));
      case TORN_TAIL -> new FileFault(cluster, target, random, Damage.TORN);
      case MISSING_FILES -> new FileFault(cluster, target, random, Damage.MISSING);
      case CORRUPT_LOG -> new FileFault(cluster, target, random, Damage.CORRUPT);
    };
  }

  /**
   * Returns the time from {@code startNanos} until the unaffected members agree on a leader among
   * themselves.
   */
  private long measureFailoverMillis(Fault fault, long startNanos) {
    Set<Integer> unaffected =
        IntStream.range(0, cluster.size())
            .boxed()
            .filter(member -> !fault.targets().contains(member))
            .collect(Collectors.toSet());
    Await.until(
        "a leader among " + unaffected,
        ELECTION_TIMEOUT,
        () -> unaffected.contains(cluster.awaitLeader(unaffected)));
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  /**
   * Returns whether every member serves a linearizable read and catches up within {@link
   * #RECOVERY_TIMEOUT}.
   */
  private boolean awaitReady() {
    long deadline = System.nanoTime() + TimeoutScale.scale(RECOVERY_TIMEOUT).toNanos();
    List<CompletableFuture<Boolean>> all = new ArrayList<>();
    for (MemberClient client : cluster.clients()) {
      all.add(
          CompletableFuture.supplyAsync(
              () -> isReadyBy(client, deadline), task -> new Thread(task, "it-ready").start()));
    }
    return all.stream().map(CompletableFuture::join).toList().stream().allMatch(ready -> ready);
  }

  private static boolean isReadyBy(MemberClient client, long deadline) {
    MemberClient shortTimeoutClient = client.withTimeout(REQUEST_TIMEOUT);
    while (System.nanoTime() < deadline) {
      shortTimeoutClient.resetConnectBackoff();
      var read = shortTimeoutClient.get("health");
      if (read.isSuccess()
          && ReplicaStates.localRevision(shortTimeoutClient)
              >= read.orThrow().getHeader().getRevision()) {
        return true;
      }
      LockSupport.parkNanos(10_000_000);
    }
    return false;
  }
}
