package io.tidemark.server.service.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchProgressRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that progress requests get timely responses under full write load, and that no progress
 * response overtakes an event. Consistent lists from a watch cache, as in Kubernetes, depend on
 * this.
 */
@Timeout(60)
@Tag("slow")
final class WatchProgressUnderLoadTest {
  private static final int WRITERS = 8;
  private static final int WARM_EVENTS = 500;
  private static final int MAX_ROUNDS = 5;
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long REQUEST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long MAX_RESPONSE_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  @Test
  void progressRequestsGetResponsesUnderFullLoad(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      Reader reader = new Reader();
      WatchGrpc.newStub(server.channel).watch(reader);
      reader.create();
      reader.created.await();
      Writers writers = new Writers(server);
      writers.start();
      reader.warm.await();
      // Take the best of several rounds. Noise from the machine affects only some rounds, but a
      // server that is starved by the load would fail all of them.
      long gapNanos = Long.MAX_VALUE;
      for (int round = 0; round < MAX_ROUNDS && gapNanos > MAX_RESPONSE_GAP_NANOS; round++) {
        gapNanos = Math.min(gapNanos, measureLongestGap(reader));
      }
      writers.stop();
      assertEquals("", reader.violation());
      assertTrue(
          gapNanos <= MAX_RESPONSE_GAP_NANOS,
          gapNanos / 1_000_000 + " ms without a progress response");
      reader.cancel();
    }
  }

  /**
   * Requests progress every 5 ms for one round, and returns the longest gap between responses in
   * nanoseconds.
   */
  private static long measureLongestGap(Reader reader) {
    long startNanos = System.nanoTime();
    reader.begin(startNanos);
    for (long due = startNanos; due - startNanos < ROUND_NANOS; due += REQUEST_INTERVAL_NANOS) {
      for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
        LockSupport.parkNanos(wait);
      }
      reader.requestProgress();
    }
    return reader.end(System.nanoTime());
  }

  /** Closed-loop writers, each with one put in flight. */
  private static final class Writers {
    private final KVGrpc.KVStub kv;
    private final CountDownLatch done = new CountDownLatch(WRITERS);
    private volatile boolean stopped;

    Writers(SingleMemberCluster server) {
      this.kv = KVGrpc.newStub(server.channel);
    }

    void start() {
      for (int i = 0; i < WRITERS; i++) {
        put(i);
      }
    }

    void stop() throws InterruptedException {
      stopped = true;
      done.await();
    }

    private void put(int writer) {
      if (stopped) {
        done.countDown();
        return;
      }
      PutRequest request =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("load/" + writer))
              .setValue(ByteString.copyFromUtf8("v"))
              .build();
      kv.put(
          request,
          new StreamObserver<>() {
            @Override
            public void onNext(PutResponse response) {}

            @Override
            public void onError(Throwable failure) {
              done.countDown();
            }

            @Override
            public void onCompleted() {
              put(writer);
            }
          });
    }
  }

  /**
   * Checks the order of the responses. Each revision has exactly one event, so a missing event is
   * detected.
   */
  private static final class Reader implements ClientResponseObserver<WatchRequest, WatchResponse> {
    final CountDownLatch created = new CountDownLatch(1);
    final CountDownLatch warm = new CountDownLatch(WARM_EVENTS);
    private @Nullable ClientCallStreamObserver<WatchRequest> requests;
    private long lastEvent;
    private long lastResponseNanos;
    private long longestGapNanos;
    private String violation = "";

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
      requests = stream;
    }

    private ClientCallStreamObserver<WatchRequest> requests() {
      return Objects.requireNonNull(requests);
    }

    void create() {
      requests()
          .onNext(
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder()
                          .setKey(ByteString.copyFromUtf8("load/"))
                          .setRangeEnd(ByteString.copyFromUtf8("load0")))
                  .build());
    }

    void requestProgress() {
      requests()
          .onNext(
              WatchRequest.newBuilder()
                  .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                  .build());
    }

    void cancel() {
      requests().cancel("done", null);
    }

    synchronized void begin(long now) {
      lastResponseNanos = now;
      longestGapNanos = 0;
    }

    synchronized long end(long now) {
      return Math.max(longestGapNanos, now - lastResponseNanos);
    }

    synchronized String violation() {
      return violation;
    }

    @Override
    public synchronized void onNext(WatchResponse response) {
      long revision = response.getHeader().getRevision();
      if (response.getCreated()) {
        lastEvent = revision;
        created.countDown();
        return;
      }
      for (Event event : response.getEventsList()) {
        long next = event.getKv().getModRevision();
        if (next != lastEvent + 1) {
          fail(next + " after " + lastEvent);
        }
        lastEvent = next;
        warm.countDown();
      }
      if (response.getEventsCount() > 0) {
        return;
      }
      if (response.getWatchId() != -1 || revision != lastEvent) {
        fail("progress " + revision + " of " + response.getWatchId() + " after " + lastEvent);
      }
      long now = System.nanoTime();
      longestGapNanos = Math.max(longestGapNanos, now - lastResponseNanos);
      lastResponseNanos = now;
    }

    private void fail(String what) {
      violation = violation.isEmpty() ? what : violation;
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
