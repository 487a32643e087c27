package io.tidemark.tools.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.WatchCancelRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchProgressRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A watch stream for tests that records all responses in order.
 *
 * <p>Thread-safe. The {@code await} methods block until a matching response arrives, and throw
 * {@link AssertionError} on timeout.
 */
public final class WatchProbe
    implements ClientResponseObserver<WatchRequest, WatchResponse>, AutoCloseable {
  /** How long to wait for a response from a healthy member on a loaded machine. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  @GuardedBy("this")
  private final List<WatchResponse> responses = new ArrayList<>();

  @GuardedBy("this")
  private @Nullable Status endStatus;

  private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

  WatchProbe() {}

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
    call = stream;
  }

  public WatchProbe create(WatchCreateRequest request) {
    return send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  /** Creates a watch on a key range, or on a single key if {@code rangeEnd} is empty. */
  public WatchProbe create(String key, String rangeEnd, long startRevision) {
    return create(request(key, rangeEnd, startRevision).build());
  }

  /** Returns a builder for a create request, to which the caller can add options. */
  public static WatchCreateRequest.Builder request(
      String key, String rangeEnd, long startRevision) {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(rangeEnd))
        .setStartRevision(startRevision);
  }

  public WatchProbe cancel(long watchId) {
    return send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watchId))
            .build());
  }

  public WatchProbe requestProgress() {
    return send(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  /** Half-closes the stream (HTTP/2 END_STREAM); the server continues to send responses. */
  public void halfClose() {
    StreamObserver<WatchRequest> stream = call;
    if (stream != null) {
      stream.onCompleted();
    }
  }

  private WatchProbe send(WatchRequest request) {
    StreamObserver<WatchRequest> stream = call;
    if (stream == null) {
      throw new IllegalStateException("not attached");
    }
    synchronized (stream) {
      stream.onNext(request);
    }
    return this;
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    responses.add(response);
    notifyAll();
  }

  @Override
  public synchronized void onError(Throwable failure) {
    endStatus = Status.fromThrowable(failure);
    notifyAll();
  }

  @Override
  public synchronized void onCompleted() {
    endStatus = Status.OK;
    notifyAll();
  }

  /** Returns all responses received so far. */
  public synchronized List<WatchResponse> responses() {
    return List.copyOf(responses);
  }

  /** Returns whether the stream has terminated. */
  public synchronized boolean hasEnded() {
    return endStatus != null;
  }

  /** Returns the events that one watch has received so far. */
  public List<Event> events(long watchId) {
    return responses().stream()
        .filter(response -> response.getWatchId() == watchId)
        .flatMap(response -> response.getEventsList().stream())
        .toList();
  }

  /** Returns the first response that matches the predicate, waiting if none has arrived yet. */
  public WatchResponse await(String description, Predicate<WatchResponse> predicate) {
    return awaitState(
        description,
        all -> all.stream().filter(predicate).findFirst().orElse(null),
        DEFAULT_TIMEOUT);
  }

  /** Waits for the {@code n}-th created response, counting from 0, and returns it. */
  public WatchResponse awaitCreated(int n) {
    return awaitState(
        "created response " + n,
        all -> all.stream().filter(WatchResponse::getCreated).skip(n).findFirst().orElse(null),
        DEFAULT_TIMEOUT);
  }

  /** Waits for the first {@code count} events of a watch and returns exactly those. */
  public List<Event> awaitEvents(long watchId, int count) {
    awaitState(
        count + " events of watch " + watchId,
        all ->
            all.stream()
                        .filter(response -> response.getWatchId() == watchId)
                        .mapToInt(WatchResponse::getEventsCount)
                        .sum()
                    >= count
                ? Boolean.TRUE
                : null,
        DEFAULT_TIMEOUT);
    return events(watchId).subList(0, count);
  }

  /** Blocks until a watch has delivered an event of this revision or a later one. */
  public void awaitRevision(long watchId, long revision) {
    await(
        "an event of watch " + watchId + " at revision " + revision,
        response ->
            response.getWatchId() == watchId
                && response.getEventsList().stream()
                    .anyMatch(event -> event.getKv().getModRevision() >= revision));
  }

  /** Waits for the stream to terminate and returns its status. */
  public synchronized Status awaitEnd(Duration timeout) {
    long deadline = System.nanoTime() + TimeoutScale.scale(timeout).toNanos();
    while (endStatus == null) {
      waitUntil(deadline, "end of the stream");
    }
    return endStatus;
  }

  /**
   * Applies {@code query} to the received responses until it returns a non-null value, and returns
   * that value.
   */
  public synchronized <T> T awaitState(
      String description, Function<List<WatchResponse>, @Nullable T> query, Duration timeout) {
    long deadline = System.nanoTime() + TimeoutScale.scale(timeout).toNanos();
    while (true) {
      T found = query.apply(Collections.unmodifiableList(responses));
      if (found != null) {
        return found;
      }
      if (endStatus != null) {
        throw new AssertionError(
            "stream ended with " + endStatus + " while waiting for " + description);
      }
      waitUntil(deadline, description);
    }
  }

  @GuardedBy("this")
  private void waitUntil(long deadline, String description) {
    long remainingNanos = deadline - System.nanoTime();
    if (remainingNanos <= 0) {
      throw new AssertionError("timed out waiting for " + description + "; received " + summary());
    }
    try {
      TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + description, e);
    }
  }

  @GuardedBy("this")
  private String summary() {
    int from = Math.max(0, responses.size() - 5);
    return responses.size() + " responses, last: " + responses.subList(from, responses.size());
  }

  @Override
  public void close() {
    ClientCallStreamObserver<WatchRequest> stream = call;
    if (stream != null) {
      stream.cancel("closed by the test", null);
    }
  }
}
