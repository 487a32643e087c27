package io.tidemark.raftcore;

import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.apply.ApplyLatencyRecorder;
import io.tidemark.raftcore.apply.ApplyListener;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.lease.LeaseClock;
import io.tidemark.raftcore.lease.LeaseMetrics;
import io.tidemark.raftcore.lease.Lessor;
import io.tidemark.raftcore.metrics.CompactionMetrics;
import io.tidemark.raftcore.propose.Proposer;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.snapshot.Snapshotter;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.watch.WatchableStore;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defines the order in which the components of a member see an applied entry or an installed
 * snapshot. Called on the apply thread.
 */
final class ApplyDispatcher implements ApplyListener {
  private static final Logger LOG = LoggerFactory.getLogger(ApplyDispatcher.class);

  private final LocalReplica replica;
  private final WatchableStore watchableStore;
  private final AppliedIndexTracker appliedIndex;
  private final LeaseClock leaseClock;
  private final ApplyLatencyRecorder applyLatency;
  private final CompactionMetrics compactionMetrics;
  private final LeaseMetrics leaseMetrics;
  private volatile @Nullable Targets targets;

  /**
   * The components that are notified of applied entries but need the Ratis node, and are therefore
   * supplied later through {@link #bind}.
   */
  record Targets(
      MembershipManager membership,
      Lessor lessor,
      Proposer proposer,
      Snapshotter snapshotter,
      BackgroundTasks backgroundTasks,
      OnDemandTimer diskSpaceTimer) {}

  ApplyDispatcher(
      LocalReplica replica,
      WatchableStore watchableStore,
      AppliedIndexTracker appliedIndex,
      LeaseClock leaseClock,
      ApplyLatencyRecorder applyLatency,
      CompactionMetrics compactionMetrics,
      LeaseMetrics leaseMetrics) {
    this.replica = replica;
    this.watchableStore = watchableStore;
    this.appliedIndex = appliedIndex;
    this.leaseClock = leaseClock;
    this.applyLatency = applyLatency;
    this.compactionMetrics = compactionMetrics;
    this.leaseMetrics = leaseMetrics;
  }

  /**
   * Must be called before the node starts. The node needs this listener first, and the targets need
   * the node.
   */
  void bind(Targets targets) {
    this.targets = targets;
  }

  private Targets targets() {
    return Objects.requireNonNull(targets);
  }

  @Override
  public boolean awaitsResponses(BatchId id) {
    return targets().proposer.isInFlight(id);
  }

  @Override
  public void onApplied(AppliedEntry entry, long index, ByteString bytes, long startNanos) {
    long endNanos = System.nanoTime();
    applyLatency.record(bytes, index, startNanos, endNanos);
    if (!entry.batches().isEmpty()) {
      watchableStore.notify(entry.batches());
    }
    if (entry.compactRevision() != 0) {
      Failpoint.AFTER_COMPACT.hit();
      watchableStore.onCompaction(entry.compactRevision());
      compactionMetrics.onScheduled(replica.store(), entry.compactRevision());
    }
    if (entry.membersChanged()) {
      Failpoint.BEFORE_CONF_CHANGE.hit();
    }
    boolean firstMembershipLoad = !targets().membership.isLoaded();
    if (entry.membersChanged() || firstMembershipLoad) {
      targets().membership.reload();
    }
    appliedIndex.advance(index);
    onLeasesApplied(entry);
    targets().proposer.onApplied(entry, startNanos, endNanos);
    if (entry.membersChanged()) {
      onMembersChanged();
    } else if (firstMembershipLoad) {
      targets().membership.propagate();
    }

    targets().snapshotter.onApplied(bytes.size());
    targets().diskSpaceTimer.arm();
  }

  private void onMembersChanged() {
    targets().membership.propagate();
    targets().snapshotter.onMembersChanged();
    // The member that prevented a raise may just have started, or have been removed.
    Futures.logFailure(targets().backgroundTasks.checkFeatureLevel());
    if (targets().membership.isRemoved()) {
      targets().proposer.close(); // a removed member applies no further proposals
    }
  }

  private void onLeasesApplied(AppliedEntry entry) {
    if (entry.leases() != LeaseChanges.NONE) {
      leaseMetrics.record(entry.leases(), replica.leases());
      if (entry.leases().clock() != LeaseChanges.CLOCK_UNCHANGED) {
        leaseClock.onLoggedTime(entry.leases().clock());
      }
    }
    targets().lessor.onApplied(entry);
  }

  @Override
  public void onAdvanced(long index) {
    if (!targets().membership.isLoaded()) {
      targets().membership.reload(); // the first entry stores the initial members
      targets().membership.propagate();
    }
    appliedIndex.advance(index);
  }

  @Override
  public void onRestored(long index) {
    watchableStore.restore();
    leaseClock.onLoggedTime(replica.leases().clock());
    LOG.atInfo()
        .addKeyValue("watchers", watchableStore.stats().watchers())
        .log("resuming watchers on the restored store");
    targets().membership.reload();
    appliedIndex.advance(index);
    targets().proposer.onRestored(replica::storedResults);
    onMembersChanged();
  }
}
