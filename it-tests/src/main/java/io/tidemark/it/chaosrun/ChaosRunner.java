package io.tidemark.it.chaosrun;

import io.tidemark.it.checker.MemberLeaseState;
import io.tidemark.it.checker.MemberState;
import io.tidemark.it.checker.RunRecording;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.nemesis.FaultKind;
import io.tidemark.it.nemesis.FaultRecord;
import io.tidemark.it.nemesis.FaultSchedule;
import io.tidemark.it.nemesis.Nemesis;
import io.tidemark.it.nemesis.ScheduledFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Starts a cluster, loads it, breaks it by schedule, and records what happened. Blocks. */
public final class ChaosRunner {
  private static final Duration WRITE_PROGRESS_TIMEOUT = Duration.ofMinutes(2);

  private final ChaosConfig plan;
  private final Consumer<String> progress;
  private final Consumer<ProcessCluster> onHealed;

  /**
   * A run to be.
   *
   * @param progress told a line for each fault
   */
  public ChaosRunner(ChaosConfig plan, Consumer<String> progress) {
    this(plan, progress, cluster -> {});
  }

  /**
   * The same with somebody who looks at the cluster each time that it is well again.
   *
   * @param onHealed may block
   */
  ChaosRunner(ChaosConfig plan, Consumer<String> progress, Consumer<ProcessCluster> onHealed) {
    this.plan = plan;
    this.progress = progress;
    this.onHealed = onHealed;
  }

  /**
   * Runs it.
   *
   * @throws AssertionError when the cluster is so broken that nothing can be recorded
   */
  public RunRecording run() {
    ClusterSpec clusterSpec =
        ClusterSpec.of(plan.members())
            .withPeerProxies()
            .flags(plan.memberFlags().toArray(new String[0]));
    if (plan.kinds().contains(FaultKind.DISK_FULL)) {
      clusterSpec = clusterSpec.smallDisks(Set.of(Nemesis.SMALL_DISK_MEMBER));
    }
    if (plan.kinds().contains(FaultKind.CLOCK_JUMP)) {
      clusterSpec = clusterSpec.withFakeClocks();
    }
    if (plan.kinds().contains(FaultKind.POWER_LOSS)
        || plan.kinds().contains(FaultKind.POWER_OUTAGE)) {
      clusterSpec = clusterSpec.withPowerLoss();
    }
    try (ProcessCluster cluster = clusterSpec.start();
        ChaosWorkload chaosWorkload = new ChaosWorkload(cluster, plan.seed(), plan.thinkTime())) {
      try {
        return record(cluster, chaosWorkload);
      } finally {
        cluster.copyLogsTo(plan.directory());
      }
    }
  }

  private RunRecording record(ProcessCluster cluster, ChaosWorkload chaosWorkload) {
    FaultSchedule faultSchedule = new FaultSchedule(plan.kinds(), plan.seed());
    Nemesis nemesis = new Nemesis(cluster);
    List<FaultRecord> faults = new ArrayList<>();
    long startNanos = System.nanoTime();
    while (faults.size() < plan.maxFaults()
        && System.nanoTime() - startNanos < plan.duration().toNanos()) {
      chaosWorkload.kvWorkload().awaitChanges(plan.writesBetweenFaults(), WRITE_PROGRESS_TIMEOUT);
      ScheduledFault scheduledFault = faultSchedule.next();
      // One that joins must name all members, and those stay.
      FaultRecord fault =
          scheduledFault.kind() == FaultKind.REPLACE
              ? chaosWorkload
                  .membership()
                  .runWithStableMembership(() -> nemesis.execute(scheduledFault))
              : nemesis.execute(scheduledFault);
      faults.add(fault);
      progress.accept(describe(fault));
      if (fault.readyNanos() == 0) {
        break;
      }
      onHealed.accept(cluster);
    }
    chaosWorkload.kvWorkload().awaitChanges(plan.writesBetweenFaults(), WRITE_PROGRESS_TIMEOUT);
    ChaosWorkload.Result result = chaosWorkload.stop();
    List<MemberState> states = new ArrayList<>();
    List<MemberLeaseState> leaseStates = new ArrayList<>();
    for (int member = 0; member < cluster.size(); member++) {
      states.add(MemberState.of(member, cluster.client(member), result.lastRevision()));
      leaseStates.addAll(MemberLeaseState.of(member, cluster.client(member)));
    }
    return new RunRecording(
        plan.seed(),
        plan.members(),
        startNanos,
        System.nanoTime(),
        result.operations(),
        result.watchRecordings(),
        result.lockHolds(),
        result.leases(),
        result.compactions(),
        result.changes(),
        result.backups(),
        result.leaders(),
        faults,
        states,
        leaseStates);
  }

  private static String describe(FaultRecord fault) {
    String detected =
        fault.failoverMillis() < 0 ? "" : ", new leader after " + fault.failoverMillis() + " ms";
    String ready =
        fault.readyNanos() == 0
            ? "NOT READY in time"
            : "ready " + fault.recoveryMillis() + " ms after healing";
    String evidence = fault.isEffective() ? fault.evidence() : "DID NOTHING";
    return fault.scheduled() + "  " + fault.members() + ": " + evidence + detected + ", " + ready;
  }
}
