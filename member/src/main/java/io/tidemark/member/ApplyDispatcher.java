package io.tidemark.member;

import com.google.protobuf.ByteString;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.member.apply.ApplyLatencyRecorder;
import io.tidemark.member.apply.ApplyListener;
import io.tidemark.member.context.MemberContext;
import io.tidemark.member.lease.LeaseManager;
import io.tidemark.member.maintenance.BackgroundTasks;
import io.tidemark.member.membership.MembershipManager;
import io.tidemark.member.propose.ProposerDriver;
import io.tidemark.member.store.LightLoadFlusher;
import io.tidemark.statemachine.AppliedEntry;

/**
 * Defines the order in which the remaining components of a member see an applied entry or an
 * installed snapshot. Called on the apply thread.
 */
record ApplyDispatcher(
    MemberContext context,
    MembershipManager membership,
    LeaseManager leases,
    ProposerDriver proposer,
    BackgroundTasks backgroundTasks,
    ApplyLatencyRecorder applyLatency,
    CompactionMetrics compactionMetrics,
    LightLoadFlusher flusher)
    implements ApplyListener {

  @Override
  public void onApplied(
      AppliedEntry entry, long index, ByteString bytes, long startNanos, long endNanos) {
    applyLatency.record(bytes, index, startNanos, endNanos);

    if (entry.compactRevision() != 0) {

      Failpoint.AFTER_COMPACT.hit();
      compactionMetrics.onScheduled(context.replica().store(), entry.compactRevision());
    }
    if (entry.membersChanged()) {
      Failpoint.BEFORE_CONF_CHANGE.hit();
    }
    boolean firstMembershipLoad = !membership.isLoaded();
    if (entry.membersChanged() || firstMembershipLoad) {
      membership.reload();
    }
    membership.recordAuthentication();
    context.appliedIndex().advance(index);
    leases.onApplied(entry, index);
    proposer.onApplied(entry, startNanos, endNanos);
    if (entry.membersChanged()) {
      onMembersChanged();
    } else if (firstMembershipLoad) {
      membership.propagate();
    }

    backgroundTasks.watchAlarms();
    if (entry.compactRevision() != 0 || context.replica().quotas().hasUncounted()) {
      backgroundTasks.countQuotas();
    }
    flusher.onApplied(bytes.size(), endNanos);
  }

  private void onMembersChanged() {
    membership.propagate();
    context.log().onMembersChanged();
    // The member that prevented a raise may just have started, or have been removed.
    backgroundTasks.checkFeatureLevel();
    if (membership.isRemoved()) {
      proposer.close(); // a removed member applies no further proposals
    }
  }

  @Override
  public void onAdvanced(long index) {
    if (!membership.isLoaded()) {
      membership.reload(); // the first entry stores the initial members
      membership.propagate();
    }
    context.appliedIndex().advance(index);
  }

  @Override
  public void onRestored(long index) {

    membership.reload();
    membership.recordAuthentication();
    context.appliedIndex().advance(index);
    proposer.onRestored(context.replica()::storedResults);
    onMembersChanged();
  }
}
