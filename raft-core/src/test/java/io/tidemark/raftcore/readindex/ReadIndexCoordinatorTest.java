package io.tidemark.raftcore.readindex;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Tests which replies count towards the quorum of a ReadIndex round, without Ratis. */
class ReadIndexCoordinatorTest {
  private final FakeFollower b = new FakeFollower("b");
  private final FakeFollower c = new FakeFollower("c");
  private final FakeLeadership leadership = new FakeLeadership();
  private final ReadIndexCoordinator coordinator = new ReadIndexCoordinator(leadership);

  @Test
  void countsOnlyRequestsSentAfterRoundBegan() {
    b.next = 7;
    leadership.commitIndex = 40;
    CompletableFuture<Long> round = coordinator.readIndex();
    leadership.commitIndex = 41;
    coordinator.onReply(b, true, 3, 6);
    assertFalse(round.isDone(), "that request was sent before the round began");
    assertEquals(2, b.triggers, "a stale reply triggers another heartbeat");
    coordinator.onReply(b, false, 3, 7);
    coordinator.onReply(b, true, 2, 7);
    coordinator.onReply(new FakeFollower("b"), true, 3, 7);
    assertFalse(round.isDone(), "failed replies and those of another term or stream do not count");
    coordinator.onReply(b, true, 3, 7);
    assertEquals(40, round.join());
  }

  @Test
  void readsShareNextRoundButNeverRunningOne() {
    CompletableFuture<Long> running = coordinator.readIndex();
    CompletableFuture<Long> queued = coordinator.readIndex();
    assertSame(queued, coordinator.readIndex());
    leadership.commitIndex = 9;
    b.next = 1;
    coordinator.onReply(b, true, 3, 0);
    assertEquals(5, running.join());
    assertFalse(queued.isDone());
    coordinator.onReply(b, true, 3, 0);
    assertFalse(queued.isDone(), "the queued round began with call 1");
    coordinator.onReply(b, true, 3, 1);
    assertEquals(9, queued.join());
  }

  @Test
  void requestOfFollowerInSameTermCountsAsItsAcknowledgement() {
    assertEquals(5, coordinator.readIndex("b", 3).getNow(-1L));
    assertEquals(0, b.triggers + c.triggers);

    assertFalse(coordinator.readIndex("learner", 3).isDone(), "no quorum");
    assertFalse(coordinator.readIndex("b", 4).isDone(), "the follower may have voted since");
    assertFalse(coordinator.readIndex("b", 2).isDone(), "an earlier term");
    assertFalse(coordinator.readIndex("", 0).isDone(), "a request that names no sender");
    leadership.ready = false;
    assertFalse(coordinator.readIndex("b", 3).isDone(), "the commit index may be behind");
  }

  @Test
  void failsRoundAfterTermChange() {
    CompletableFuture<Long> round = coordinator.readIndex();
    leadership.term = 4;
    coordinator.onReply(b, true, 3, 0);
    assertTrue(round.isCompletedExceptionally());
    leadership.ready = false;
    assertTrue(coordinator.readIndex().isCompletedExceptionally());
  }

  @Test
  void replacedStreamCountsFromItsOwnFirstCallId() {
    b.next = 100;
    CompletableFuture<Long> round = coordinator.readIndex();
    FakeFollower replacement = new FakeFollower("b");
    coordinator.onFollowerAdded(replacement);
    assertEquals(1, replacement.triggers);
    coordinator.onReply(replacement, true, 3, 0);
    assertEquals(5, round.join());
  }

  @Test
  void tickFailsAllRoundsAfterLeadershipLoss() {
    CompletableFuture<Long> running = coordinator.readIndex();
    CompletableFuture<Long> queued = coordinator.readIndex();
    assertTrue(coordinator.tick());
    assertFalse(running.isDone());
    leadership.ready = false;
    coordinator.tick();
    assertTrue(running.isCompletedExceptionally());
    assertTrue(queued.isCompletedExceptionally());
    assertFalse(coordinator.tick());
  }

  private final class FakeLeadership implements LeadershipView {
    boolean ready = true;
    long term = 3;
    long commitIndex = 5;

    @Override
    public boolean isLeaderReady() {
      return ready;
    }

    @Override
    public long term() {
      return term;
    }

    @Override
    public long commitIndex() {
      return commitIndex;
    }

    @Override
    public boolean hasQuorum(Predicate<String> acknowledged) {
      return acknowledged.test("b") || acknowledged.test("c");
    }

    @Override
    public List<HeartbeatTarget> followers() {
      return List.of(b, c);
    }
  }

  private static final class FakeFollower implements HeartbeatTarget {
    private final String id;
    long next;
    int triggers;

    FakeFollower(String id) {
      this.id = id;
    }

    @Override
    public String id() {
      return id;
    }

    @Override
    public long nextCallId() {
      return next;
    }

    @Override
    public void triggerHeartbeat() {
      triggers++;
    }
  }
}
