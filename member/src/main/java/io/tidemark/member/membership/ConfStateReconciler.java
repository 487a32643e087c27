package io.tidemark.member.membership;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the Raft configuration with the member table (the replicated member list that
 * MemberAdd and MemberRemove change) while this member is the leader, one {@link ConfChangeStep} at
 * a time, retrying until they match. A new member is added only once its process is running, so a
 * member that never starts cannot cost the cluster its quorum.
 *
 * <p>Confined to the executor given at construction, on which {@link #tick} must be called.
 */
final class ConfStateReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(ConfStateReconciler.class);

  private final long self;
  private final ReplicationGroup group;
  private final Supplier<List<Member>> memberTable;
  private final LongFunction<CompletableFuture<Boolean>> runningProbe;
  private final Executor executor;
  private final Set<Long> running = new HashSet<>();
  private final Set<Long> probing = new HashSet<>();
  private volatile boolean changeInProgress;

  /**
   * Creates a reconciler.
   *
   * @param memberTable supplies the last applied member table
   * @param runningProbe checks whether a member is running; never completes exceptionally
   * @param executor the single thread to which the reconciler is confined
   */
  ConfStateReconciler(
      long self,
      ReplicationGroup group,
      Supplier<List<Member>> memberTable,
      LongFunction<CompletableFuture<Boolean>> runningProbe,
      Executor executor) {
    this.self = self;
    this.group = group;
    this.memberTable = memberTable;
    this.runningProbe = runningProbe;
    this.executor = executor;
  }

  /**
   * Returns whether a configuration change or leadership transfer that this reconciler started is
   * still in progress. On threads other than the reconciler's, one may start right after the call.
   */
  boolean isChangeInProgress() {
    return changeInProgress;
  }

  /**
   * Returns whether {@link #tick} has nothing to do until the member table or the leader changes.
   */
  boolean isSettled() {
    if (!group.isLeaderReady()) {
      return true;
    }
    ConfState current = group.confState();
    return !changeInProgress
        && current.isStable()
        && ConfChangeStep.next(self, current, memberTable.get(), running)
            instanceof ConfChangeStep.AwaitMembers awaitMembers
        && awaitMembers.absent().isEmpty();
  }

  /** Starts the next step, if one is needed and none is in progress. */
  void tick() {
    if (!group.isLeaderReady()) {
      running.clear();
      return;
    }
    if (changeInProgress) {
      return;
    }
    ConfState current = group.confState();
    List<Member> members = memberTable.get();
    if (!current.isStable() || members.isEmpty()) {
      return;
    }
    ConfChangeStep step = ConfChangeStep.next(self, current, members, running);
    if (step instanceof ConfChangeStep.SetConfiguration setConfiguration) {
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(self))
          .addKeyValue("old-voters", hex(current.voters()))
          .addKeyValue("old-learners", hex(current.learners()))
          .addKeyValue("voters", hex(setConfiguration.voters()))
          .addKeyValue("learners", hex(setConfiguration.learners()))
          .log("changing Raft configuration");
      changeInProgress = true;
      onCompletion(group.setConfiguration(setConfiguration.voters(), setConfiguration.learners()));
    } else if (step instanceof ConfChangeStep.TransferLeadership transfer) {
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(self))
          .log("local member was removed; transferring leadership");
      changeInProgress = true;
      onCompletion(group.transferLeadership(transfer.candidates()));
    } else if (step instanceof ConfChangeStep.AwaitMembers awaitMembers) {
      awaitMembers.absent().forEach(this::probe);
    }
  }

  private void onCompletion(CompletableFuture<Boolean> done) {
    Futures.logFailure(
        done.thenAcceptAsync(
            succeeded -> {
              changeInProgress = false;
              running.clear(); // probe again: a member may have stopped meanwhile
              if (succeeded) {
                tick();
              }
            },
            executor));
  }

  private void probe(long id) {
    if (!probing.add(id)) {
      return;
    }
    Futures.logFailure(
        runningProbe
            .apply(id)
            .thenAcceptAsync(
                isRunning -> {
                  probing.remove(id);
                  if (isRunning) {
                    running.add(id);
                    tick();
                  }
                },
                executor));
  }

  private static List<String> hex(Set<Long> ids) {
    return ids.stream().sorted(Long::compareUnsigned).map(Long::toHexString).toList();
  }
}
