package io.tidemark.raftcore.readindex;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When a barrier passes, without a leader and without a store. */
class ReadIndexBatcherTest {
  private final List<CompletableFuture<Long>> questions = new ArrayList<>();
  private final AppliedIndexTracker applied = new AppliedIndexTracker(4, Runnable::run);
  private long nanos = -7;
  private final ReadIndexBatcher barriers =
      new ReadIndexBatcher(this::ask, applied, Duration.ofMinutes(1), Runnable::run, () -> nanos);

  private CompletableFuture<Long> ask() {
    CompletableFuture<Long> question = new CompletableFuture<>();
    questions.add(question);
    return question;
  }

  @Test
  void passesOnceItsIndexIsApplied() {
    CompletableFuture<ReadBarrierResult> barrier = barriers.request();
    questions.get(0).complete(6L);
    assertFalse(barrier.isDone(), "two entries short");
    applied.advance(5);
    assertFalse(barrier.isDone(), "one entry short");
    applied.advance(6);
    assertEquals(new ReadBarrierResult.Passed(6), barrier.join());
  }

  @Test
  void whoComesWhileAQuestionIsOutSharesTheNextOne() {
    CompletableFuture<ReadBarrierResult> first = barriers.request();
    CompletableFuture<ReadBarrierResult> second = barriers.request();
    CompletableFuture<ReadBarrierResult> third = barriers.request();
    assertEquals(1, questions.size());
    questions.get(0).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), first.join());
    assertFalse(second.isDone(), "its question leaves after it came");
    assertEquals(2, questions.size());
    questions.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
    assertEquals(new ReadBarrierResult.Passed(4), third.join());
    assertEquals(2, questions.size());
  }

  private void tickAfter(int millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    barriers.tick();
  }

  @Test
  void slowAnswerCountsThoughItWasAskedAgain() {
    CompletableFuture<ReadBarrierResult> first = barriers.request();
    tickAfter(500);
    assertEquals(1, questions.size());
    CompletableFuture<ReadBarrierResult> second = barriers.request();
    tickAfter(1);
    assertEquals(2, questions.size());
    CompletableFuture<ReadBarrierResult> third = barriers.request();
    tickAfter(100);
    assertEquals(2, questions.size());
    questions.get(0).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), first.join());
    assertFalse(second.isDone(), "the first question left before it came");
    questions.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
    assertFalse(third.isDone(), "the second question left before it came");
    assertEquals(3, questions.size());
    questions.get(2).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), third.join());
    assertEquals(1, barriers.slow());
  }

  @Test
  void laterQuestionAnswersForThoseBeforeIt() {
    CompletableFuture<ReadBarrierResult> first = barriers.request();
    tickAfter(501);
    CompletableFuture<ReadBarrierResult> second = barriers.request();
    questions.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), first.join());
    assertFalse(second.isDone(), "its question leaves after it came");
    questions.get(0).completeExceptionally(new NotLeaderException());
    assertEquals(3, questions.size());
    questions.get(2).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), second.join());
  }

  @Test
  void failedQuestionIsAskedAgainWhenSomethingChanges() {
    CompletableFuture<ReadBarrierResult> first = barriers.request();
    questions.get(0).completeExceptionally(new NotLeaderException());
    CompletableFuture<ReadBarrierResult> second = barriers.request();
    assertEquals(1, questions.size());
    barriers.onLeaderEvent();
    assertEquals(2, questions.size());
    questions.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), first.join());
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
  }
}
