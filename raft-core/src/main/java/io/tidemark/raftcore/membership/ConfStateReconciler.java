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
  private final Supplier<List<Member>> table;
  private final LongFunction<CompletableFuture<Boolean>> presence;
  private final Executor thread;
  private final Set<Long> present = new HashSet<>();
  private final Set<Long> asked = new HashSet<>();
  private volatile boolean busy;

  /**
   * One that has done nothing yet.
   *
   * @param table the member table as it was last applied
   * @param presence asks whether a member runs; never completes exceptionally
   * @param thread the one that owns this object
   */
  public ConfStateReconciler(
      long self,
      ReplicationGroup group,
      Supplier<List<Member>> table,
      LongFunction<CompletableFuture<Boolean>> presence,
      Executor thread) {
    this.self = self;
    this.group = group;
    this.table = table;
    this.presence = presence;
    this.thread = thread;
  }

  /**
   * Whether a step is under way that began with an older table, perhaps. Exact on the owner thread.
   */
  public boolean busy() {
    return busy;
  }

  /** Looks whether there is something to do, and begins it. */
  public void tick() {
    if (!group.leads()) {
      present.clear();
      return;
    }
    if (busy) {
      return;
    }
    ConfState now = group.composition();
    List<Member> members = table.get();
    if (!now.settled() || members.isEmpty()) {
      return;
    }
    ConfChangeStep step = ConfChangeStep.of(self, now, members, present);
    if (step instanceof ConfChangeStep.SetConfiguration change) {
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(self))
          .addKeyValue("old-voters", hex(now.voters()))
          .addKeyValue("old-learners", hex(now.learners()))
          .addKeyValue("voters", hex(change.voters()))
          .addKeyValue("learners", hex(change.learners()))
          .log("changing Raft configuration");
      busy = true;
      await(group.change(change.voters(), change.learners()));
    } else if (step instanceof ConfChangeStep.TransferLeadership handOver) {
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(self))
          .log("local member was removed; transferring leadership");
      busy = true;
      await(group.handOver(handOver.candidates()));
    } else if (step instanceof ConfChangeStep.AwaitMembers await) {
      await.absent().forEach(this::ask);
    }
  }

  private void await(CompletableFuture<Boolean> done) {
    Futures.logFailure(
        done.thenAcceptAsync(
            well -> {
              busy = false;
              present.clear(); // whoever wasn't added may be gone again
              if (well) {
                tick();
              }
            },
            thread));
  }

  private void ask(long id) {
    if (!asked.add(id)) {
      return;
    }
    Futures.logFailure(
        presence
            .apply(id)
            .thenAcceptAsync(
                there -> {
                  asked.remove(id);
                  if (there) {
                    present.add(id);
                    tick();
                  }
                },
                thread));
  }

  private static List<String> hex(Set<Long> ids) {
    return ids.stream().sorted(Long::compareUnsigned).map(Long::toHexString).toList();
  }
}
