package io.tidemark.raftcore.membership;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.statemachine.member.MemberChange;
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
 * Gives a learner its vote once it has caught up, while this member leads: when it holds within one
 * look what the leader held at the look before. Nine tenths of the log, which etcd's users are
 * asked for, may leave it hours behind. Under the rules of strict reconfiguration, one at a time.
 *
 * <p>Thread: one, given at construction; {@link #tick} is called on it, once a second or so.
 */
public final class LearnerAutoPromoter {
  private static final Logger LOG = LoggerFactory.getLogger(LearnerAutoPromoter.class);

  private final long self;
  private final ReplicationGroup group;
  private final Supplier<List<Member>> memberTable;
  private final Function<MemberChange, CompletableFuture<Boolean>> propose;
  private final Executor executor;

  /** How far each learner has to come, by its id. */
  private final Map<Long, Long> targetIndexes = new HashMap<>();

  private boolean proposalInFlight;

  /**
   * One that has looked at nothing yet.
   *
   * @param memberTable the member table as it was last applied
   * @param propose proposes a change; completes, never exceptionally, with whether it was applied
   * @param executor the one that owns this object
   */
  public LearnerAutoPromoter(
      long self,
      ReplicationGroup group,
      Supplier<List<Member>> memberTable,
      Function<MemberChange, CompletableFuture<Boolean>> propose,
      Executor executor) {
    this.self = self;
    this.group = group;
    this.memberTable = memberTable;
    this.propose = propose;
    this.executor = executor;
  }

  /** Looks whether a learner has caught up, and has it promoted. */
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
    MemberChange.Promote promote = new MemberChange.Promote(learner, true);
    // As in etcd, the health interval does not apply to promotions.
    if (promote.accept(new ConfChangeValidator(self, group, id -> true, members)).isPresent()) {
      return; // not now; it is looked at again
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
