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
  private static final Duration FLOWS = Duration.ofMinutes(2);

  private final ChaosConfig plan;
  private final Consumer<String> progress;
  private final Consumer<ProcessCluster> healed;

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
   * @param healed may block
   */
  ChaosRunner(ChaosConfig plan, Consumer<String> progress, Consumer<ProcessCluster> healed) {
    this.plan = plan;
    this.progress = progress;
    this.healed = healed;
  }

  /**
   * Runs it.
   *
   * @throws AssertionError when the cluster is so broken that nothing can be recorded
   */
  public RunRecording run() {
    ClusterSpec clusterPlan =
        ClusterSpec.of(plan.members()).onLinks().flags(plan.memberFlags().toArray(new String[0]));
    if (plan.kinds().contains(FaultKind.DISK_FULL)) {
      clusterPlan = clusterPlan.smallDisks(Set.of(Nemesis.SMALL_DISK));
    }
    if (plan.kinds().contains(FaultKind.CLOCK_JUMP)) {
      clusterPlan = clusterPlan.ownClocks();
    }
    if (plan.kinds().contains(FaultKind.POWER_LOSS)
        || plan.kinds().contains(FaultKind.POWER_OUTAGE)) {
      clusterPlan = clusterPlan.powerSwitches();
    }
    try (ProcessCluster cluster = clusterPlan.start();
        ChaosWorkload load = new ChaosWorkload(cluster, plan.seed(), plan.thinkTime())) {
      try {
        return record(cluster, load);
      } finally {
        cluster.keepLogs(plan.directory());
      }
    }
  }

  private RunRecording record(ProcessCluster cluster, ChaosWorkload load) {
    FaultSchedule schedule = new FaultSchedule(plan.kinds(), plan.seed());
    Nemesis nemesis = new Nemesis(cluster);
    List<FaultRecord> faults = new ArrayList<>();
    long began = System.nanoTime();
    while (faults.size() < plan.faultsMax() && System.nanoTime() - began < plan.time().toNanos()) {
      load.keys().awaitChanges(plan.writesBetween(), FLOWS);
      ScheduledFault step = schedule.next();
      // One that joins must name all members, and those stay.
      FaultRecord fault =
          step.kind() == FaultKind.REPLACE
              ? load.membership().meanwhile(() -> nemesis.strike(step))
              : nemesis.strike(step);
      faults.add(fault);
      progress.accept(line(fault));
      if (fault.readyNanos() == 0) {
        break;
      }
      healed.accept(cluster);
    }
    load.keys().awaitChanges(plan.writesBetween(), FLOWS);
    ChaosWorkload.Result result = load.stop();
    List<MemberState> states = new ArrayList<>();
    List<MemberLeaseState> leaseStates = new ArrayList<>();
    for (int member = 0; member < cluster.size(); member++) {
      states.add(MemberState.of(member, cluster.client(member), result.lastRevision()));
      leaseStates.addAll(MemberLeaseState.of(member, cluster.client(member)));
    }
    return new RunRecording(
        plan.seed(),
        plan.members(),
        began,
        System.nanoTime(),
        result.operations(),
        result.tapes(),
        result.holds(),
        result.leases(),
        result.compactions(),
        result.changes(),
        result.backups(),
        result.leaders(),
        faults,
        states,
        leaseStates);
  }

  private static String line(FaultRecord fault) {
    String detected =
        fault.detectMillis() < 0 ? "" : ", new leader after " + fault.detectMillis() + " ms";
    String ready =
        fault.readyNanos() == 0
            ? "NOT READY in time"
            : "ready " + fault.recoverMillis() + " ms after healing";
    String proof = fault.effective() ? fault.proof() : "DID NOTHING";
    return fault.step() + "  " + fault.members() + ": " + proof + detected + ", " + ready;
  }
}
