package io.tidemark.member.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests when a learner counts as caught up and what prevents its promotion. */
final class LearnerAutoPromoterTest implements ReadOnlyReplicationGroup {
  private static final long SELF = 1;

  private final List<Member> table = new ArrayList<>();
  private final Map<Long, Long> matchIndexes = new HashMap<>();
  private final Set<Long> inactive = new HashSet<>();
  private final List<Command> proposed = new ArrayList<>();
  private CompletableFuture<Boolean> result = new CompletableFuture<>();
  private boolean isLeader = true;
  private long lastIndex = 100;

  private final LearnerAutoPromoter promoter =
      new LearnerAutoPromoter(SELF, this, () -> table, this::propose, Runnable::run);

  private CompletableFuture<Boolean> propose(Command change) {
    proposed.add(change);
    return result;
  }

  private void addMember(long id, boolean learner, String name) {
    table.add(Member.newBuilder().setID(id).setIsLearner(learner).setName(name).build());
  }

  private void tick(long leaderIndex, long learnerIndex) {
    lastIndex = leaderIndex;
    matchIndexes.put(2L, learnerIndex);
    promoter.tick();
  }

  private void addLeaderAndLearner() {
    addMember(SELF, false, "a");
    addMember(2, true, "b");
  }

  private static List<Command> promoted(long... ids) {
    List<Command> all = new ArrayList<>();
    for (long id : ids) {
      all.add(MemberChanges.promote(id, true));
    }
    return all;
  }

  @Test
  void learnerMustReachLeaderIndexOfPreviousTick() {
    addLeaderAndLearner();
    tick(100, 100);
    assertEquals(List.of(), proposed, "the first tick only sets the target index");
    tick(300, 99);
    assertEquals(List.of(), proposed, "the learner is behind the leader's previous last index");
    tick(500, 299);
    assertEquals(List.of(), proposed);
    tick(700, 500);
    assertEquals(promoted(2), proposed);
  }

  @Test
  void oneProposalAtATime() {
    addLeaderAndLearner();
    tick(1, 1);
    tick(1, 1);
    tick(1, 1);
    assertEquals(promoted(2), proposed);
    result.complete(false); // rejected or lost
    result = new CompletableFuture<>();
    tick(1, 1);
    assertEquals(promoted(2, 2), proposed);
  }

  @Test
  void onlyLeaderPromotes() {
    addLeaderAndLearner();
    tick(1, 1);
    isLeader = false;
    tick(1, 1);
    isLeader = true;
    tick(5, 1);
    assertEquals(List.of(), proposed, "targets from an earlier leadership are discarded");
    tick(5, 5);
    assertEquals(promoted(2), proposed);
  }

  @Test
  void learnerMustBeStartedAndActive() {
    addMember(SELF, false, "a");
    addMember(2, true, "");
    tick(1, 1);
    tick(1, 1);
    table.set(1, table.get(1).toBuilder().setName("b").build());
    inactive.add(2L);
    tick(1, 1);
    tick(1, 1);
    assertEquals(List.of(), proposed);
    inactive.clear();
    tick(1, 1);
    assertEquals(promoted(2), proposed);
  }

  @Test
  void respectsStrictReconfigCheck() {
    addLeaderAndLearner();
    addMember(3, false, "");
    addMember(4, false, "");
    tick(1, 1);
    tick(1, 1);
    assertEquals(List.of(), proposed, "only two of four voters would have started");
    table.set(2, table.get(2).toBuilder().setName("c").build());
    tick(1, 1);
    assertEquals(promoted(2), proposed);
  }

  @Override
  public boolean isLeaderReady() {
    return isLeader;
  }

  @Override
  public boolean isRecentlyActive(long id) {
    return !inactive.contains(id);
  }

  @Override
  public boolean isCaughtUp(long id) {
    return true;
  }

  @Override
  public long lastIndex() {
    return lastIndex;
  }

  @Override
  public boolean hasReplicated(long id, long index) {
    return matchIndexes.getOrDefault(id, -1L) >= index;
  }
}
