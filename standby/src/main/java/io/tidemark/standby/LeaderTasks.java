package io.tidemark.standby;

import io.tidemark.api.logpb.PromotionRecord;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.copy.Reconciler;
import io.tidemark.standby.copy.RevisionFollower;
import io.tidemark.standby.promotion.FenceGuardDriver;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The three tasks of a leader, and the status that follows from them. Thread-safe. */
final class LeaderTasks {
  /** A standby that lags more than this fails its linearizable reads. */
  static final Duration MAX_LAG = Duration.ofSeconds(5);

  private final LocalCluster local;
  private final RevisionFollower follower;
  private final FenceGuardDriver guard;
  private final LeaderTask following;
  private final LeaderTask reconciling;
  private final LeaderTask guarding;

  LeaderTasks(LocalCluster local, Source source) {
    this.local = local;
    this.follower = new RevisionFollower(local);
    this.guard = new FenceGuardDriver(local);
    this.following = new LeaderTask(local, source, follower::run);
    this.reconciling =
        new LeaderTask(
            local, source, (connection, checkpoint) -> new Reconciler(connection).run(checkpoint));
    this.guarding = new LeaderTask(local, source, new Guarding(guard));
  }

  private record Guarding(FenceGuardDriver guard) implements LeaderTask.Work {
    @Override
    public void run(SourceConnection source, Runnable checkpoint) {
      guard.run(source, checkpoint);
    }

    @Override
    public boolean isDue(LocalCluster local) {
      return FenceGuardDriver.isDue(local.standby());
    }

    @Override
    public void onFailure() {
      guard.onFailure();
    }

    @Override
    public void onIdle() {
      guard.onIdle();
    }
  }

  /** Returns the tasks, each of which needs a thread. */
  List<Runnable> all() {
    return List.of(following, reconciling, guarding);
  }

  /** See {@link FenceGuardDriver#mayExpire}. */
  boolean mayExpire(long id, Lease lease) {
    return guard.mayExpire(id, lease);
  }

  /**
   * Returns the status of a standby. It has an error unless a promotion would now give a cluster
   * that works.
   *
   * @param lag this member's lag, with a state and an error if it does not reach the source
   */
  StandbyStatus status(Standby.Active standby, StandbyStatus lag) {
    String state;
    if (standby instanceof Standby.Halted) {
      state = "halted";
    } else if (standby.progress().promoting()) {
      state = "promoting";
    } else if (!lag.getState().isEmpty()) {
      state = lag.getState();
    } else if (standby instanceof Standby.Loading || follower.isLoading()) {
      state = "loading";
    } else if (following.failure().isPresent()) {
      state = "failing";
    } else if (lag.getSourceRevision() == 0 || lag.getLagMillis() > MAX_LAG.toMillis()) {
      state = "catching up";
    } else {
      state = "following";
    }
    return lag.toBuilder().setState(state).setError(error(standby, lag)).build();
  }

  private String error(Standby.Active standby, StandbyStatus lag) {
    return Stream.of(
            standby.progress().promoting() ? FenceGuardDriver.UNFINISHED : "",
            local.obstacle().orElse(""),
            standby.progress().foreignFence() ? FenceGuardDriver.FOREIGN : "",
            lag.getError(),
            following.failure().map(LeaderTask.Failure::text).orElse(""),
            reconciling.failure().map(LeaderTask.Failure::text).orElse(""),
            guard.finding().problem(),
            local.lackOfSpace().orElse(""))
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }

  /**
   * Returns the status of a promoted cluster. It has an error if the source is a danger.
   *
   * @param hasSource whether this member has {@code --standby-of}, whose removal ends the matter
   */
  StandbyStatus status(Standby.Promoted standby, boolean hasSource) {
    PromotionRecord promotion = standby.promotion();
    StandbyStatus.Builder status = StandbyStatus.newBuilder().setState("promoted");
    if (promotion.getIndex() == 0) {
      return status.build();
    }
    FenceGuardDriver.Finding finding = guard.finding();
    status
        .getPromotionBuilder()
        .setRevision(promotion.getRevision())
        .setTimeMillis(promotion.getTimeMillis())
        .setForced(promotion.getForced())
        .setRehearsal(promotion.getRehearsal())
        .setSourceState(finding.sourceState());
    long written = standby.progress().source().getRevision();
    if (hasSource && !promotion.getRehearsal() && written > promotion.getSourceRevision()) {
      status.setError(
          "the source has taken writes that this cluster lacks, after its revision %d and up to %d; save a snapshot of the source, stop it, repeat the writes that matter here, and restart the members without --standby-of"
              .formatted(promotion.getRevision(), written));
    } else if (hasSource) {
      status.setError(
          guarding
              .failure()
              .filter(failure -> !failure.isOutage())
              .map(failure -> "cannot check the fence of the source: " + failure.text())
              .orElse(finding.problem()));
    }
    return status.build();
  }
}
