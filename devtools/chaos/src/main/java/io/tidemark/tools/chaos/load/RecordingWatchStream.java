package io.tidemark.tools.chaos.load;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchProgressRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A watch stream that records every response with its arrival time. Thread-safe. */
public final class RecordingWatchStream
    implements ClientResponseObserver<WatchRequest, WatchResponse>, AutoCloseable {
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(100);

  private final int member;
  private final WatchRecording.Purpose purpose;
  private final List<WatchCreateRequest> requests;

  @GuardedBy("this")
  private final List<WatchRecording.TimedResponse> timedResponses = new ArrayList<>();

  @GuardedBy("this")
  private @Nullable Status endStatus;

  private volatile long lastRevision;
  private volatile long expectedRevision;
  private volatile long compactRevision;
  private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

  private RecordingWatchStream(
      int member, WatchRecording.Purpose purpose, List<WatchCreateRequest> requests) {
    this.member = member;
    this.purpose = purpose;
    this.requests = List.copyOf(requests);
  }

  /** Opens a stream and creates the watches on it. Each request must specify a watch ID. */
  public static RecordingWatchStream open(
      int member,
      WatchRecording.Purpose purpose,
      Channel channel,
      List<WatchCreateRequest> requests) {
    RecordingWatchStream recorder = new RecordingWatchStream(member, purpose, requests);
    StreamObserver<WatchRequest> stream = WatchGrpc.newStub(channel).watch(recorder);
    for (WatchCreateRequest request : requests) {
      stream.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
    }
    return recorder;
  }

  /**
   * Requests a progress notification for the whole stream. Does nothing if the stream has
   * terminated.
   */
  public void requestProgress() {
    ClientCallStreamObserver<WatchRequest> stream = call;
    if (stream != null && !hasEnded()) {
      stream.onNext(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
    call = stream;
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    timedResponses.add(new WatchRecording.TimedResponse(System.nanoTime(), response));
    if (response.getEventsCount() > 0) {
      lastRevision =
          Math.max(
              lastRevision,
              response.getEvents(response.getEventsCount() - 1).getKv().getModRevision());
    }
    if (response.getCanceled()) {
      compactRevision = Math.max(compactRevision, response.getCompactRevision());
      endStatus = Status.CANCELLED.withDescription(response.getCancelReason());
    }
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

  /** Returns the highest event revision received so far. */
  public long lastRevision() {
    return lastRevision;
  }

  /** Returns the compact revision if a watch was canceled because of a compaction, otherwise 0. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Returns whether the stream has terminated or one of its watches was canceled. */
  public synchronized boolean hasEnded() {
    return endStatus != null;
  }

  /** Blocks until the stream terminates or the timeout expires. */
  public synchronized void awaitEnd(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    for (long remainingNanos = timeout.toNanos();
        endStatus == null && remainingNanos > 0;
        remainingNanos = deadline - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
    }
  }

  /**
   * Requests progress notifications until every watch has reached {@code revision}, the stream
   * terminates, or the timeout expires. {@link WatchRecording#pendingWatches} reports the watches
   * that did not reach it.
   *
   * @param revision a revision that the stream's member has applied
   */
  public void awaitCaughtUp(long revision, Duration timeout) throws InterruptedException {
    expectedRevision = revision;
    long deadline = System.nanoTime() + TimeoutScale.scale(timeout).toNanos();
    while (!recording().pendingWatches().isEmpty() && System.nanoTime() - deadline < 0) {
      requestProgress();
      awaitEnd(PROGRESS_INTERVAL);
    }
  }

  /** Returns a snapshot of the recording so far. */
  public synchronized WatchRecording recording() {
    return new WatchRecording(
        member,
        purpose,
        requests,
        timedResponses,
        endStatus == null ? "" : endStatus.toString(),
        expectedRevision);
  }

  @Override
  public void close() {
    ClientCallStreamObserver<WatchRequest> stream = call;
    if (stream != null) {
      stream.cancel("recording finished", null);
    }
  }
}
