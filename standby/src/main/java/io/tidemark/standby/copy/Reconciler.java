package io.tidemark.standby.copy;

import com.google.common.collect.Comparators;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.mvcc.ReadView;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;

/** Copies what a watch does not show: leases, users and roles, quotas and compactions. Blocks. */
public record Reconciler(SourceConnection source) {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Asking for the revision of users and roles adds an entry to the log of etcd. */
  private static final Duration USERS_INTERVAL = Duration.ofSeconds(5);

  /** A round lists all leases, so many of them lengthen the pause after it, by this factor. */
  private static final int PAUSE_TO_WORK_RATIO = 10;

  /**
   * Repeats its rounds until something fails.
   *
   * @param checkpoint called after each round; throws to end the work
   */
  public void run(Runnable checkpoint) throws IOException {
    LocalCluster local = source.local();
    long usersDueNanos = local.nanoTime();
    while (true) {
      StandbyCommand.Source identity = source.identify();
      Duration pause = INTERVAL;
      if (local.standby() instanceof Standby.Following) {
        if (local.nanoTime() - usersDueNanos >= 0) {
          usersDueNanos = local.nanoTime() + USERS_INTERVAL.toNanos();
          record(identity);
          levelQuotas();
          var unused = new UserCopier(source).level();
        }
        followCompaction();
        Duration listing = new LeaseCopier(source).level(false);
        pause = Comparators.max(pause, listing.multipliedBy(PAUSE_TO_WORK_RATIO));
      }
      checkpoint.run();
      Class<?> state = local.standby().getClass();
      var unused = local.await(() -> local.standby().getClass() != state, pause);
      checkpoint.run();
    }
  }

  /** The follower estimates a backlog from the recorded size, so that must not be ahead of it. */
  private void record(StandbyCommand.Source identity) {
    LocalCluster local = source.local();
    if (local.await(() -> local.hasReached(identity.getRevision()), INTERVAL) && local.isActive()) {
      local.propose(StandbyCommand.newBuilder().setSource(identity));
    }
  }

  /** Copies the quotas of a Tidemark source if they have changed. */
  public void levelQuotas() {
    LocalCluster local = source.local();
    if (source.isEtcd() || !local.hasLevel3()) {
      return;
    }
    StandbyCommand.Quotas quotas = source.member().quotas();
    try (ReadView view = local.store().view()) {
      if (quotas.equals(Standby.copiedQuotas(view))) {
        return;
      }
    }
    local.propose(StandbyCommand.newBuilder().setQuotas(quotas));
  }

  /** No call returns the compact revision cheaply, so this searches for the oldest readable one. */
  private void followCompaction() {
    LocalCluster local = source.local();
    long compacted = Math.max(1, local.store().compactRevision());
    long readable = Math.min(local.store().completeRevision(), source.revision());
    if (readable <= compacted || !source.member().isCompacted(compacted)) {
      return;
    }
    while (readable - compacted > 1) {
      long middle = compacted + (readable - compacted) / 2;
      if (source.member().isCompacted(middle)) {
        compacted = middle;
      } else {
        readable = middle;
      }
    }
    local.propose(StandbyCommand.newBuilder().setCompact(readable));
  }
}
