package io.tidemark.member.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.common.primitives.Longs;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.raftcore.readindex.NotLeaderException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LeaseRequestBatcherTest {
  private final List<long[]> requests = new ArrayList<>();
  private final List<CompletableFuture<LeaseRenewResponse>> responses = new ArrayList<>();
  private final LeaseRequestBatcher batcher = batcherWithTimeout(Duration.ofHours(1));

  private LeaseRequestBatcher batcherWithTimeout(Duration timeout) {
    Function<LeaseRenewRequest.Builder, CompletableFuture<LeaseRenewResponse>> leader =
        request -> {
          CompletableFuture<LeaseRenewResponse> response = new CompletableFuture<>();
          requests.add(Longs.toArray(request.getIdsList()));
          responses.add(response);
          return response;
        };
    return new LeaseRequestBatcher(
        leader, () -> true, timeout, MemoryBudget.DEFAULT.heap(), () -> {}, Runnable::run);
  }

  private List<CompletableFuture<LeaseResult>> request(int from, int to) {
    return IntStream.range(from, to).mapToObj(batcher::request).toList();
  }

  private List<Integer> sizes() {
    return requests.stream().map(ids -> ids.length).toList();
  }

  /** Responds to a request with each lease's ID as its TTL. */
  private void respond(int index) {
    respond(index, 0, 0, requests.get(index));
  }

  private void respond(int index, long readIndex, long appliedIndex, long... ttls) {
    responses
        .get(index)
        .complete(
            LeaseRenewResponse.newBuilder()
                .setReadIndex(readIndex)
                .setAppliedIndex(appliedIndex)
                .addAllTtlMillis(Longs.asList(ttls))
                .build());
  }

  @Test
  void repeatsOnlyTheLeasesForWhichTheLeaderAwaitsAnEntry() {
    request(1, 2);
    List<CompletableFuture<LeaseResult>> all = request(2, 5);
    respond(0);
    respond(1, 10, 9, Lessor.RETRY, 0, 4);
    assertEquals(List.of(false, false, true), all.stream().map(CompletableFuture::isDone).toList());
    CompletableFuture<LeaseResult> later = batcher.request(5);
    respond(2);
    assertEquals(renewed(5), later.join());

    // The leader is never up to date, but it has applied what was committed at the first request.
    batcher.tick();
    respond(3, 20, 10, 2, 0);
    assertEquals(
        List.of(renewed(2), renewed(0), renewed(4)),
        all.stream().map(CompletableFuture::join).toList());
  }

  private static LeaseResult renewed(long ttl) {
    return new LeaseResult.Ttl(ttl);
  }

  @Test
  void smallBatchWaitsForInFlightRequest() {
    List<CompletableFuture<LeaseResult>> all = request(1, 64);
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
    List<CompletableFuture<LeaseResult>> all = request(1, 200);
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
        LongStream.range(1, 200).mapToObj(LeaseRequestBatcherTest::renewed).toList(),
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
    List<CompletableFuture<LeaseResult>> all = request(1, 66);
    respond(0);
    responses.get(1).completeExceptionally(new NotLeaderException());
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
    CompletableFuture<LeaseResult> keepAlive = batcher.request(7);
    respond(0, 0, 0);
    assertEquals(List.of(1), sizes());
    batcher.tick();
    respond(1);
    assertEquals(renewed(7), keepAlive.join());
  }

  @Test
  void resendsInFlightRequestsToNewLeader() {
    List<CompletableFuture<LeaseResult>> all = request(1, 4);
    batcher.onLeaderEvent();
    assertEquals(List.of(1, 3), sizes());
    responses.get(0).completeExceptionally(new NotLeaderException());
    respond(1);
    assertEquals(
        List.of(renewed(1), renewed(2), renewed(3)),
        all.stream().map(CompletableFuture::join).toList());
    request(4, 5);
    assertEquals(List.of(1, 3, 1), sizes());
  }

  @Test
  void failsWaitersOnTimeoutAndClose() {
    LeaseRequestBatcher zeroTimeout = batcherWithTimeout(Duration.ZERO);
    CompletableFuture<LeaseResult> expired = zeroTimeout.request(1);
    zeroTimeout.tick();
    assertEquals(new LeaseResult.Failed(EtcdError.TIMEOUT), expired.join());
    zeroTimeout.close();
    assertEquals(new LeaseResult.Failed(EtcdError.STOPPED), zeroTimeout.request(2).join());
  }
}
