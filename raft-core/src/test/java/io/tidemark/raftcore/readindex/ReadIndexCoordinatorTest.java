package io.tidemark.raftcore.readindex;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Which replies confirm a round, without Ratis. */
class ReadIndexCoordinatorTest {
  private final FakeFollower b = new FakeFollower("b");
  private final FakeFollower c = new FakeFollower("c");
  private final FakeLeadership leadership = new FakeLeadership();
  private final ReadIndexCoordinator rounds = new ReadIndexCoordinator(leadership);

  @Test
  void onlyARequestMadeAfterTheRoundBeganConfirms() {
    b.next = 7;
    leadership.committed = 40;
    CompletableFuture<Long> round = rounds.request();
    leadership.committed = 41;
    rounds.onReply(b, true, 3, 6);
    assertFalse(round.isDone(), "that request was made before");
    assertEquals(2, b.triggers, "the old reply triggers again");
    rounds.onReply(b, false, 3, 7);
    rounds.onReply(b, true, 2, 7);
    rounds.onReply(new FakeFollower("b"), true, 3, 7);
    assertFalse(round.isDone(), "refused, of another term, of another line");
    rounds.onReply(b, true, 3, 7);
    assertEquals(40, round.join());
  }

  @Test
  void askersShareTheNextRoundButNeverTheRunningOne() {
    CompletableFuture<Long> running = rounds.request();
    CompletableFuture<Long> forming = rounds.request();
    assertSame(forming, rounds.request());
    leadership.committed = 9;
    b.next = 1;
    rounds.onReply(b, true, 3, 0);
    assertEquals(5, running.join());
    assertFalse(forming.isDone());
    rounds.onReply(b, true, 3, 0);
    assertFalse(forming.isDone(), "its round began with call 1");
    rounds.onReply(b, true, 3, 1);
    assertEquals(9, forming.join());
  }

  @Test
  void aLeaderOfAnotherTermGivesNothingOut() {
    CompletableFuture<Long> round = rounds.request();
    leadership.term = 4;
    rounds.onReply(b, true, 3, 0);
    assertTrue(round.isCompletedExceptionally());
    leadership.ready = false;
    assertTrue(rounds.request().isCompletedExceptionally());
  }

  @Test
  void aReplacedLineCountsFromItsOwnFirstCall() {
    b.next = 100;
    CompletableFuture<Long> round = rounds.request();
    FakeFollower again = new FakeFollower("b");
    rounds.onFollower(again);
    assertEquals(1, again.triggers);
    rounds.onReply(again, true, 3, 0);
    assertEquals(5, round.join());
  }

  @Test
  void lossOfLeadershipFailsAllAndTicksNoticeIt() {
    CompletableFuture<Long> running = rounds.request();
    CompletableFuture<Long> forming = rounds.request();
    rounds.tick();
    assertFalse(running.isDone());
    leadership.ready = false;
    rounds.tick();
    assertTrue(running.isCompletedExceptionally());
    assertTrue(forming.isCompletedExceptionally());
  }

  private final class FakeLeadership implements LeadershipView {
    boolean ready = true;
    long term = 3;
    long committed = 5;

    @Override
    public boolean ready() {
      return ready;
    }

    @Override
    public long term() {
      return term;
    }

    @Override
    public long committed() {
      return committed;
    }

    @Override
    public boolean majority(Predicate<String> acknowledged) {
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
    public void trigger() {
      triggers++;
    }
  }
}
