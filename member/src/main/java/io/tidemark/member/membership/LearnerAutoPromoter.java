package io.tidemark.member.membership;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Promotes learners that have caught up, one at a time and subject to the strict reconfiguration
 * check, while this member is the leader.
 *
 * <p>A learner has caught up when it has replicated the leader's last index as of the previous
 * tick. etcd's criterion for manual promotion, 90% of the log, can leave a learner hours behind.
 *
 * <p>Confined to the executor given at construction, on which {@link #tick} is called about once a
 * second.
 */
public final class LearnerAutoPromoter {
  private static final Logger LOG = LoggerFactory.getLogger(LearnerAutoPromoter.class);

  private final long self;
  private final ReplicationGroup group;
  private final Supplier<List<Member>> memberTable;
  private final Function<Command, CompletableFuture<Boolean>> propose;
  private final Executor executor;

  /**
   * By learner ID, the leader's last index at the previous tick. A learner that has replicated it
   * counts as caught up.
   */
  private final Map<Long, Long> targetIndexes = new HashMap<>();

  private boolean proposalInFlight;

  /**
   * Creates a promoter.
   *
   * @param memberTable supplies the last applied member table
   * @param propose proposes a change; completes with whether it was applied, never exceptionally
   * @param executor the single thread to which the promoter is confined
   */
  public LearnerAutoPromoter(
      long self,
      ReplicationGroup group,
      Supplier<List<Member>> memberTable,
      Function<Command, CompletableFuture<Boolean>> propose,
      Executor executor) {
    this.self = self;
    this.group = group;
    this.memberTable = memberTable;
    this.propose = propose;
    this.executor = executor;
  }

  /** Proposes the promotion of a learner that has caught up, if there is one. */
  public void tick() {
    if (!group.isLeaderReady()) {
      targetIndexes.clear();
      return;
    }
    if (proposalInFlight) {
      return;
    }
    List<Member> members = memberTable.get();
    List<Long> learners =
        members.stream()
            .filter(member -> member.getIsLearner() && !member.getName().isEmpty())
            .map(Member::getID)
            .toList();
    targetIndexes.keySet().retainAll(learners);
    long lastIndex = group.lastIndex();
    for (long learner : learners) {
      Long targetIndex = targetIndexes.put(learner, lastIndex);
      if (targetIndex != null
          && group.isRecentlyActive(learner)
          && group.hasReplicated(learner, targetIndex)) {
        promote(learner, members);
        return;
      }
    }
  }

  private void promote(long learner, List<Member> members) {
    Command promote = MemberChanges.promote(learner, true);
    // As in etcd, a promotion does not require that the peers have been connected for a minimum
    // time, so treat all as stable.
    if (new ConfChangeValidator(self, group, id -> true, members).check(promote).isPresent()) {
      return; // retried on a later tick
    }
    LOG.atInfo()
        .addKeyValue("local-member-id", Long.toHexString(self))
        .addKeyValue("learner-member-id", Long.toHexString(learner))
        .log("learner has caught up; promoting it");
    proposalInFlight = true;
    Futures.logFailure(
        propose.apply(promote).thenAcceptAsync(done -> proposalInFlight = false, executor));
  }
}
