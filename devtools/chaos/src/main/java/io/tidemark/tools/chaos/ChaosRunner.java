package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.chaos.nemesis.FaultSchedule;
import io.tidemark.tools.chaos.nemesis.Nemesis;
import io.tidemark.tools.chaos.nemesis.ScheduledFault;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DistantReadReplica;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Executes one chaos run: starts a cluster and the workloads, has the nemesis inject the scheduled
 * faults, and records the history.
 */
public final class ChaosRunner {
  private static final Duration WRITE_PROGRESS_TIMEOUT = Duration.ofMinutes(2);

  /** How long a demonstration leaves the cluster alone around each fault. */
  private static final Duration CALM_PERIOD = Duration.ofSeconds(3);

  private final ChaosConfig config;
  private final Consumer<String> progress;
  private final Consumer<ProcessCluster> onHealed;

  /**
   * Creates a runner.
   *
   * @param progress receives one line of text after each fault
   */
  public ChaosRunner(ChaosConfig config, Consumer<String> progress) {
    this(config, progress, cluster -> {});
  }

  /**
   * Creates a runner with a callback that is invoked each time the cluster has recovered from a
   * fault.
   *
   * @param onHealed may block
   */
  ChaosRunner(ChaosConfig config, Consumer<String> progress, Consumer<ProcessCluster> onHealed) {
    this.config = config;
    this.progress = progress;
    this.onHealed = onHealed;
  }

  /**
   * Executes the run and blocks until it has finished.
   *
   * @throws AssertionError if the cluster is too unhealthy to complete the recording
   */
  public RunRecording run() {
    return run(UnaryOperator.identity());
  }

  /**
   * Executes the run like {@link #run()}, first applying {@code adjust} to the spec of each initial
   * member. A member that replaces another has the default spec.
   */
  public RunRecording run(UnaryOperator<MemberSpec> adjust) {
    ClusterSpec clusterSpec =
        ClusterSpec.of(config.members() + (config.readReplica() ? 1 : 0))
            .withPeerProxies()
            .flags(config.memberFlags().toArray(new String[0]));
    if (config.kinds().contains(FaultKind.DISK_FULL)) {
      clusterSpec = clusterSpec.smallDisks(Set.of(Nemesis.SMALL_DISK_MEMBER));
    }
    if (config.kinds().contains(FaultKind.CLOCK_JUMP)) {
      clusterSpec = clusterSpec.withFakeClocks();
    }
    if (config.kinds().contains(FaultKind.POWER_LOSS)
        || config.kinds().contains(FaultKind.POWER_OUTAGE)) {
      clusterSpec = clusterSpec.withPowerLoss();
    }
    try (ProcessCluster cluster = start(clusterSpec, adjust);
        ChaosWorkload chaosWorkload = new ChaosWorkload(cluster, config)) {
      try {
        return record(cluster, chaosWorkload);
      } finally {
        cluster.copyLogsTo(config.directory());
      }
    }
  }

  private ProcessCluster start(ClusterSpec clusterSpec, UnaryOperator<MemberSpec> adjust) {
    if (!config.readReplica()) {
      return clusterSpec.start(adjust);
    }
    ProcessCluster cluster =
        clusterSpec.start(spec -> DistantReadReplica.adjust(adjust.apply(spec)));
    DistantReadReplica.setDistance(cluster, config.seed());
    return cluster;
  }

  private RunRecording record(ProcessCluster cluster, ChaosWorkload chaosWorkload) {
    FaultSchedule faultSchedule = new FaultSchedule(config.kinds(), config.seed());
    Nemesis nemesis = new Nemesis(cluster);
    List<FaultRecord> faults = new ArrayList<>();
    long startNanos = System.nanoTime();
    int minFaults = config.demonstration() ? config.kinds().size() : 0;
    while (faults.size() < minFaults
        || (faults.size() < config.maxFaults()
            && System.nanoTime() - startNanos < config.duration().toNanos())) {
      awaitWrites(chaosWorkload);
      ScheduledFault scheduledFault =
          config.demonstration() ? faultSchedule.next().againstLeader() : faultSchedule.next();
      // A compaction would cancel the watchers that are to catch up from the snapshot.
      chaosWorkload.retainHistory(
          config.demonstration() || scheduledFault.kind() == FaultKind.ISOLATE_INSTALL);
      // Suspend the membership workload while a member is replaced, because the new member's
      // --initial-cluster must list exactly the current members, and it may join as a learner.
      FaultRecord fault =
          scheduledFault.kind() == FaultKind.REPLACE || scheduledFault.kind() == FaultKind.WIPE
              ? chaosWorkload
                  .membership()
                  .runWithStableMembership(() -> nemesis.execute(scheduledFault))
              : nemesis.execute(scheduledFault);
      faults.add(fault);
      progress.accept(describe(fault, startNanos));
      if (fault.readyNanos() == 0) {
        break;
      }
      onHealed.accept(cluster);
    }
    awaitWrites(chaosWorkload);
    return chaosWorkload.stop(startNanos, faults);
  }

  /**
   * Waits for the writes between two faults. A slow cluster is no failure, but a stalled one is.
   */
  private void awaitWrites(ChaosWorkload chaosWorkload) {
    KvWorkload clients = chaosWorkload.kvWorkload();
    long target = clients.acknowledged() + config.writesBetweenFaults();
    long calmUntil = System.nanoTime() + (config.demonstration() ? CALM_PERIOD.toNanos() : 0);
    while (clients.acknowledged() < target || System.nanoTime() - calmUntil < 0) {
      clients.awaitChanges(1, WRITE_PROGRESS_TIMEOUT);
    }
  }

  private static String describe(FaultRecord fault, long startNanos) {
    return ChaosResult.format(
        "At %.0f s, %s (%s). %s%s.",
        (fault.startNanos() - startNanos) / 1e9,
        fault.action(),
        fault.isEffective() ? fault.evidence() : "NO EFFECT",
        fault.failoverMillis() < 0
            ? ""
            : "There was a new leader after " + fault.failoverMillis() + " ms. ",
        fault.readyNanos() == 0
            ? "The members were NOT READY in time"
            : "All members were ready " + fault.recoveryMillis() + " ms after healing");
  }
}
