package io.tidemark.member.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.memory.MemoryBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeepAliveBatcherTest {
  private final List<long[]> requests = new ArrayList<>();
  private final List<CompletableFuture<long[]>> responses = new ArrayList<>();
  private final KeepAliveBatcher batcher = batcherWithTimeout(Duration.ofHours(1));

  private KeepAliveBatcher batcherWithTimeout(Duration timeout) {
    Function<long[], CompletableFuture<long[]>> leader =
        ids -> {
          CompletableFuture<long[]> response = new CompletableFuture<>();
          requests.add(ids);
          responses.add(response);
          return response;
        };
    return new KeepAliveBatcher(
        leader, () -> true, timeout, MemoryBudget.DEFAULT.heap(), () -> {}, Runnable::run);
  }

  private List<CompletableFuture<KeepAliveResult>> request(int from, int to) {
    return IntStream.range(from, to).mapToObj(batcher::keepAlive).toList();
  }

  private List<Integer> sizes() {
    return requests.stream().map(ids -> ids.length).toList();
  }

  /** Responds to a request with each lease's ID as its TTL. */
  private void respond(int index) {
    responses.get(index).complete(requests.get(index));
  }

  private static KeepAliveResult renewed(long ttl) {
    return new KeepAliveResult.Renewed(ttl);
  }

  @Test
  void smallBatchWaitsForInFlightRequest() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 64);
    assertEquals(List.of(1), sizes());
    respond(0);
    assertEquals(renewed(1), all.get(0).join());
    assertFalse(all.get(1).isDone());
    assertEquals(List.of(1, 62), sizes());
    respond(1);
    assertEquals(renewed(63), all.get(62).join());
  }

  @Test
  void largeBatchIsSentImmediately() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 200);
    assertEquals(List.of(1, 64, 64, 64), sizes());
    respond(2);
    assertEquals(renewed(66), all.get(65).join());
    assertFalse(all.get(0).isDone());
    assertFalse(all.get(64).isDone());
    respond(3);
    respond(1);
    assertEquals(4, requests.size());
    respond(0);
    assertEquals(List.of(1, 64, 64, 64, 6), sizes());
    respond(4);
    assertEquals(
        LongStream.range(1, 200).mapToObj(KeepAliveBatcherTest::renewed).toList(),
        all.stream().map(CompletableFuture::join).toList());
  }

  @Test
  void limitsInFlightRequestsTo32() {
    request(0, 10_000);
    assertEquals(32, requests.size());
    respond(7);
    assertEquals(33, requests.size());
    assertEquals(2048, requests.get(32).length);
  }

  @Test
  void retriesFailedRequestOnLeaderEvent() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 66);
    respond(0);
    responses.get(1).completeExceptionally(new LeaseRenewalException());
    assertEquals(List.of(1, 64), sizes());
    batcher.onLeaderEvent();
    assertEquals(List.of(1, 64, 64), sizes());
    assertEquals(
        Arrays.stream(requests.get(1)).boxed().toList(),
        Arrays.stream(requests.get(2)).boxed().toList());
    respond(2);
    assertEquals(renewed(65), all.get(64).join());
  }

  @Test
  void retriesAfterEmptyResponse() {
    CompletableFuture<KeepAliveResult> keepAlive = batcher.keepAlive(7);
    responses.get(0).complete(new long[0]);
    assertEquals(List.of(1), sizes());
    batcher.tick();
    respond(1);
    assertEquals(renewed(7), keepAlive.join());
  }

  @Test
  void resendsInFlightRequestsToNewLeader() {
    List<CompletableFuture<KeepAliveResult>> all = request(1, 4);
    batcher.onLeaderEvent();
    assertEquals(List.of(1, 3), sizes());
    responses.get(0).completeExceptionally(new LeaseRenewalException());
    respond(1);
    assertEquals(
        List.of(renewed(1), renewed(2), renewed(3)),
        all.stream().map(CompletableFuture::join).toList());
    request(4, 5);
    assertEquals(List.of(1, 3, 1), sizes());
  }

  @Test
  void failsWaitersOnTimeoutAndClose() {
    KeepAliveBatcher zeroTimeout = batcherWithTimeout(Duration.ZERO);
    CompletableFuture<KeepAliveResult> expired = zeroTimeout.keepAlive(1);
    zeroTimeout.tick();
    assertEquals(new KeepAliveResult.Failed(EtcdError.TIMEOUT), expired.join());
    zeroTimeout.close();
    assertEquals(new KeepAliveResult.Failed(EtcdError.STOPPED), zeroTimeout.keepAlive(2).join());
  }
}
