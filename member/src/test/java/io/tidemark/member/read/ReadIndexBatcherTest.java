package io.tidemark.member.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.raftcore.readindex.NotLeaderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests when a read barrier passes, with a fake leader and no store. */
class ReadIndexBatcherTest {
  private final List<CompletableFuture<Long>> requests = new ArrayList<>();
  private final AppliedIndexTracker applied = new AppliedIndexTracker(4, Runnable::run);
  private long nanos = -7;
  private boolean tickRequested;
  private final ReadIndexBatcher batcher =
      new ReadIndexBatcher(
          this::readIndex,
          applied,
          Duration.ofMinutes(1),
          MemoryBudget.DEFAULT.heap(),
          () -> tickRequested = true,
          Runnable::run,
          () -> nanos);

  private CompletableFuture<Long> readIndex() {
    CompletableFuture<Long> request = new CompletableFuture<>();
    requests.add(request);
    return request;
  }

  @Test
  void passesOnceItsIndexIsApplied() {
    CompletableFuture<ReadBarrierResult> barrier = batcher.readBarrier();
    requests.get(0).complete(6L);
    assertFalse(barrier.isDone(), "two entries short");
    applied.advance(5);
    assertFalse(barrier.isDone(), "one entry short");
    applied.advance(6);
    assertEquals(new ReadBarrierResult.Passed(6), barrier.join());
  }

  @Test
  void onlyAFewReadsCompleteOnTheThreadOfTheResponse() {
    List<Runnable> tasks = new ArrayList<>();
    ReadIndexBatcher queueing =
        new ReadIndexBatcher(
            this::readIndex,
            applied,
            Duration.ofMinutes(1),
            MemoryBudget.DEFAULT.heap(),
            () -> {},
            tasks::add);
    CompletableFuture<ReadBarrierResult> few =
        queueing.readBarrier(ReadIndexBatcher.MAX_INLINE_READS);
    CompletableFuture<ReadBarrierResult> many =
        queueing.readBarrier(ReadIndexBatcher.MAX_INLINE_READS + 1);
    requests.get(0).complete(4L);
    requests.get(1).complete(4L);
    assertEquals(List.of(true, false), List.of(few.isDone(), many.isDone()));
    tasks.forEach(Runnable::run);
    assertEquals(new ReadBarrierResult.Passed(4), many.join());
  }

  @Test
  void waitingReadsAreLimitedUntilTheyComplete() {
    CompletableFuture<ReadBarrierResult> many =
        batcher.readBarrier(MemoryBudget.DEFAULT.heap().leaderRequests());
    assertEquals(
        new ReadBarrierResult.Failed(EtcdError.TOO_MANY_REQUESTS), batcher.readBarrier().join());
    requests.get(0).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), many.join());
    assertFalse(batcher.readBarrier().isDone());
  }

  @Test
  void batchesReadsWhileRequestIsInFlight() {
    CompletableFuture<ReadBarrierResult> first = batcher.readBarrier();
    CompletableFuture<ReadBarrierResult> second = batcher.readBarrier();
    CompletableFuture<ReadBarrierResult> third = batcher.readBarrier();
    assertEquals(1, requests.size());
    requests.get(0).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), first.join());
    assertFalse(second.isDone(), "the read needs a request sent after it arrived");
    assertEquals(2, requests.size());
    requests.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
    assertEquals(new ReadBarrierResult.Passed(4), third.join());
    assertEquals(2, requests.size());
  }

  private void tickAfter(int millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    if (tickRequested) {
      tickRequested = false;
      batcher.tick();
    }
  }

  @Test
  void acceptsSlowResponseAfterRetry() {
    CompletableFuture<ReadBarrierResult> first = batcher.readBarrier();
    tickAfter(500);
    assertEquals(1, requests.size());
    CompletableFuture<ReadBarrierResult> second = batcher.readBarrier();
    tickAfter(1);
    assertEquals(2, requests.size());
    CompletableFuture<ReadBarrierResult> third = batcher.readBarrier();
    tickAfter(100);
    assertEquals(2, requests.size());
    requests.get(0).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), first.join());
    assertFalse(second.isDone(), "the first request was sent before the read arrived");
    requests.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
    assertFalse(third.isDone(), "the second request was sent before the read arrived");
    assertEquals(3, requests.size());
    requests.get(2).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), third.join());
    assertEquals(1, batcher.slowReadIndexes());
  }

  @Test
  void laterResponseServesEarlierReads() {
    CompletableFuture<ReadBarrierResult> first = batcher.readBarrier();
    tickAfter(501);
    CompletableFuture<ReadBarrierResult> second = batcher.readBarrier();
    requests.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), first.join());
    assertFalse(second.isDone(), "the read needs a request sent after it arrived");
    requests.get(0).completeExceptionally(new NotLeaderException());
    assertEquals(3, requests.size());
    requests.get(2).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), second.join());
  }

  @Test
  void retriesFailedRequestOnLeaderEvent() {
    CompletableFuture<ReadBarrierResult> first = batcher.readBarrier();
    requests.get(0).completeExceptionally(new NotLeaderException());
    CompletableFuture<ReadBarrierResult> second = batcher.readBarrier();
    assertEquals(1, requests.size());
    batcher.onLeaderEvent();
    assertEquals(2, requests.size());
    requests.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), first.join());
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
  }

  @Test
  void resendsRequestInFlightToNewLeader() {
    CompletableFuture<ReadBarrierResult> first = batcher.readBarrier();
    CompletableFuture<ReadBarrierResult> second = batcher.readBarrier();
    batcher.onLeaderEvent();
    assertEquals(2, requests.size());
    requests.get(0).complete(3L);
    assertEquals(new ReadBarrierResult.Passed(3), first.join());
    assertFalse(second.isDone(), "the first request was sent before the read arrived");
    requests.get(1).complete(4L);
    assertEquals(new ReadBarrierResult.Passed(4), second.join());
    assertEquals(2, requests.size());
  }

  @Test
  void timesOutWhileWaitingForItsIndexToBeApplied() {
    CompletableFuture<ReadBarrierResult> barrier = batcher.readBarrier();
    requests.get(0).complete(5L);
    tickAfter(59_999);
    assertFalse(barrier.isDone());
    tickAfter(1);
    assertEquals(new ReadBarrierResult.Failed(EtcdError.TIMEOUT), barrier.join());
    assertEquals(1, batcher.failedReads());
    assertEquals(1, requests.size());
  }
}
