package io.tidemark.raftcore.membership;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.concurrent.Futures;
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
 * Keeps the group's configuration in line with the member table while this member leads: one step
 * at a time, tried again until done. A new member is added when its process shows up, so that one
 * that never comes costs nobody the quorum.
 *
 * <p>Thread: one, given at construction; {@link #tick} is called on it.
 */
public final class ConfStateReconciler {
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
   * One that has done nothing yet.
   *
   * @param memberTable the member table as it was last applied
   * @param runningProbe asks whether a member runs; never completes exceptionally
   * @param executor the one that owns this object
   */
  public ConfStateReconciler(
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
   * Whether a step is under way that began with an older table, perhaps. Exact on the owner thread.
   */
  public boolean isChangeInProgress() {
    return changeInProgress;
  }

  /** Looks whether there is something to do, and begins it. */
  public void tick() {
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
              running.clear(); // whoever wasn't added may be gone again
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
