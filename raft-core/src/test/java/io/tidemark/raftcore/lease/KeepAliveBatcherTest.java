package io.tidemark.raftcore.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.api.errors.EtcdError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeepAliveBatcherTest {
  private final List<long[]> asked = new ArrayList<>();
  private final List<CompletableFuture<long[]>> answers = new ArrayList<>();
  private final KeepAliveBatcher keepAlives = lasting(Duration.ofHours(1));

  private KeepAliveBatcher lasting(Duration timeout) {
    RenewalTransport leader =
        ids -> {
          CompletableFuture<long[]> answer = new CompletableFuture<>();
          asked.add(ids);
          answers.add(answer);
          return answer;
        };
    return new KeepAliveBatcher(leader, () -> true, timeout, Runnable::run);
  }

  private List<CompletableFuture<KeepAliveResult>> request(int from, int to) {
    return IntStream.range(from, to).mapToObj(keepAlives::request).toList();
  }

  private List<Integer> sizes() {
    return asked.stream().map(ids -> ids.length).toList();
  }

  /** Grants each lease of a question its id as the time to live. */
  private void answer(int question) {
    answers.get(question).complete(asked.get(question));
  }

  private static KeepAliveResult renewed(long ttl) {
    return new KeepAliveResult.Renewed(ttl);
  }

  @Test
  void aFewWaitForTheAnswerBeforeTheirs() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 64);
    assertEquals(List.of(1), sizes());
    answer(0);
    assertEquals(renewed(1), all.get(0).join());
    assertFalse(all.get(1).isDone());
    assertEquals(List.of(1, 62), sizes());
    answer(1);
    assertEquals(renewed(63), all.get(62).join());
  }

  @Test
  void aCrowdWaitsForNobody() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 200);
    assertEquals(List.of(1, 64, 64, 64), sizes());
    answer(2);
    assertEquals(renewed(66), all.get(65).join());
    assertFalse(all.get(0).isDone());
    assertFalse(all.get(64).isDone());
    answer(3);
    answer(1);
    assertEquals(4, asked.size());
    answer(0);
    assertEquals(List.of(1, 64, 64, 64, 6), sizes());
    answer(4);
    assertEquals(
        LongStream.range(1, 200).mapToObj(KeepAliveBatcherTest::renewed).toList(),
        all.stream().map(CompletableFuture::join).toList());
  }

  @Test
  void thirtyTwoQuestionsAreOutAtMost() {
    request(0, 10_000);
    assertEquals(32, asked.size());
    answer(7);
    assertEquals(33, asked.size());
    assertEquals(2048, asked.get(32).length);
  }

  @Test
  void whatFailsIsAskedAgainWhenSomethingChanges() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 66);
    answer(0);
    answers.get(1).completeExceptionally(new LeaseRenewalException());
    assertEquals(List.of(1, 64), sizes());
    keepAlives.onLeaderEvent();
    assertEquals(List.of(1, 64, 64), sizes());
    assertEquals(
        Arrays.stream(asked.get(1)).boxed().toList(), Arrays.stream(asked.get(2)).boxed().toList());
    answer(2);
    assertEquals(renewed(65), all.get(64).join());
  }

  @Test
  void whatAHangingLeaderWasAskedGoesToTheNext() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 4);
    keepAlives.onLeaderEvent();
    assertEquals(List.of(1, 3), sizes());
    answers.get(0).completeExceptionally(new LeaseRenewalException());
    answer(1);
    assertEquals(
        List.of(renewed(1), renewed(2), renewed(3)),
        all.stream().map(CompletableFuture::join).toList());
    request(4, 5);
    assertEquals(List.of(1, 3, 1), sizes());
  }

  @Test
  void whoGetsNoAnswerInTimeIsTold() {
    KeepAliveBatcher impatient = lasting(Duration.ZERO);
    CompletableFuture<KeepAliveResult> overdue = impatient.request(1);
    impatient.tick();
    assertEquals(new KeepAliveResult.Failed(EtcdError.TIMEOUT), overdue.join());
    impatient.close();
    assertEquals(new KeepAliveResult.Failed(EtcdError.STOPPED), impatient.request(2).join());
  }
}
