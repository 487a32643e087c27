package io.tidemark.standby.promotion;

import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inspects the source once a second, and runs the actions of the {@link FenceGuard}. After the
 * promotion, it also asks the source about the leases of a {@link LeaseHold}. Only {@link #run}
 * blocks; the other methods are thread-safe.
 */
public final class FenceGuardDriver {
  /** The status of a standby whose fence may be up. */
  public static final String UNFINISHED =
      "a promotion has begun, so the source may take no writes; finish it with `standby promote`, or give the source its writes back with `standby promote --abort`";

  /** Why no standby is promoted after the source was seen with the fence of another. */
  public static final String FOREIGN =
      "another standby has fenced the source, and may have been promoted; follow that one with a new standby, or run `standby promote --abort` on it; if both it and the source are lost, restore a snapshot of this standby";

  private static final Logger LOG = LoggerFactory.getLogger(FenceGuardDriver.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int ROUNDS_PER_V2_CHECK = 60;

  /**
   * What the last round has found.
   *
   * @param sourceState as in {@code PromotionStatus}
   * @param problem empty for none
   */
  public record Finding(String sourceState, String problem) {
    private static final Finding NONE = new Finding("", "");
  }

  private final LocalCluster local;
  private final LeaseHold leases = new LeaseHold();
  private volatile Finding finding = Finding.NONE;

  public FenceGuardDriver(LocalCluster local) {
    this.local = local;
  }

  /** Returns whether a leader in this state guards the source. */
  public static boolean isDue(Standby state) {
    return state instanceof Standby.Promoted promoted
        ? promoted.promotion().getGuarded()
        : state instanceof Standby.Active;
  }

  public Finding finding() {
    return finding;
  }

  /** Returns whether a copied lease that has reached its deadline may expire now. */
  public boolean mayExpire(long id, Lease lease) {
    return leases.mayExpire(id, lease.ttlMillis(), local.nanoTime());
  }

  /**
   * Repeats its rounds until something fails.
   *
   * @param checkpoint called after each round; throws to end the work
   */
  public void run(SourceConnection source, Runnable checkpoint) {
    Optional<String> uncopied = Optional.empty();
    for (long round = 0; ; round++) {
      Standby.Copy state = (Standby.Copy) local.standby();
      Fence.Report report = guard(source, state);
      if (state instanceof Standby.Promoted) {
        uncopied = Optional.empty();
        checkLeases(source, report);
      } else if (round % ROUNDS_PER_V2_CHECK == 0 || uncopied.isPresent()) {
        uncopied = source.uncopiedKeys();
      }
      // After a change of the state, the report may be about an attempt that has ended.
      if (isSameAttempt(state)) {
        finding =
            new Finding(
                report.holds() ? "fenced" : "not fenced",
                FenceGuard.problem(state, report).orElse(uncopied.orElse("")));
      }
      checkpoint.run();
      if (local.await(() -> !isSameAttempt(state), INTERVAL)) {
        finding = Finding.NONE;
      }
      checkpoint.run();
    }
  }

  private boolean isSameAttempt(Standby.Copy state) {
    return local.progress().attempt() == state.progress().attempt()
        && local.isActive() == state instanceof Standby.Active;
  }

  /** Returns the report after the actions. */
  private Fence.Report guard(SourceConnection source, Standby.Copy state) {
    Fence fence = new Fence(source);
    long attempt = state.progress().attempt();
    Fence.Report report = fence.inspect(attempt);
    List<FenceGuard.Action> actions = FenceGuard.onReport(state, report, local.hasLevel3());
    for (FenceGuard.Action action : actions) {
      switch (action) {
        case LIFT_VOID -> fence.liftBefore(attempt);
        case LOWER -> fence.lower(attempt);
        case RAISE -> {
          LOG.warn("the source is not fenced; fencing it again");
          fence.raise(attempt);
        }
        case RECORD_REVISION -> {
          LOG.atError()
              .addKeyValue("revision", report.revision())
              .log("the source has taken writes that this cluster lacks");
          local.propose(StandbyCommand.newBuilder().setSource(source.identify()));
        }
        case RECORD_FOREIGN_FENCE ->
            local.propose(StandbyCommand.newBuilder().setForeignFence(report.isForeign()));
        case END -> local.propose(StandbyCommand.newBuilder().setHalt("the rehearsal is over"));
      }
    }
    return actions.isEmpty() ? report : fence.inspect(attempt);
  }

  private void checkLeases(SourceConnection source, Fence.Report report) {
    leases.onSourceResponded();
    for (LeaseTimeToLiveResponse lease : source.member().timesToLive(leases.takeDue())) {
      // Behind a fence, etcd renews a lease until its time is negative. Tidemark renews none,
      // and its time stops at 0. A standby renews none, and always reports the full time.
      if (lease.getTTL() < (source.isEtcd() ? 0 : 1)
          || report.admission() == SourceMember.Admission.STANDBY) {
        leases.onEndedAtSource(lease.getID());
      }
    }
  }

  /** Notes that a round has failed. */
  public void onFailure() {
    leases.onSourceSilent(local.nanoTime());
    finding = new Finding("unreachable", "");
  }

  /** Notes that this member no longer guards the source. */
  public void onIdle() {
    leases.reset();
    finding = Finding.NONE;
  }
}
