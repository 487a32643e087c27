package io.tidemark.server.standby;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A watch of all keys of the source, whose responses wait in a queue of bounded size. */
final class WatchFeed
    implements ClientResponseObserver<WatchRequest, WatchResponse>, AutoCloseable {
  /** Once etcd has had to hold events back, it sends only about 10,000 revisions per second. */
  private static final long MAX_QUEUED_BYTES = 8 << 20;

  /** What a parsed response takes besides its bytes. */
  private static final int RESPONSE_OVERHEAD_BYTES = 512;

  @GuardedBy("this")
  private final Deque<WatchResponse> responses = new ArrayDeque<>();

  @GuardedBy("this")
  private long queuedBytes;

  @GuardedBy("this")
  private @Nullable Status end;

  private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

  static WatchFeed open(SourceConnection source, long startRevision) {
    WatchFeed feed = new WatchFeed();
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(SourceConnection.ZERO)
            .setRangeEnd(SourceConnection.ZERO)
            .setStartRevision(startRevision)
            .setFragment(true);
    WatchGrpc.newStub(source.channel())
        .watch(feed)
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    return feed;
  }

  /** Returns the waiting responses, or none after the timeout. Throws if the stream has ended. */
  List<WatchResponse> take(Duration timeout) throws InterruptedException {
    List<WatchResponse> taken;
    boolean paused;
    synchronized (this) {
      long deadline = System.nanoTime() + timeout.toNanos();
      while (responses.isEmpty() && end == null && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
      if (responses.isEmpty() && end != null) {
        throw end.asRuntimeException();
      }
      taken = List.copyOf(responses);
      paused = queuedBytes >= MAX_QUEUED_BYTES;
      responses.clear();
      queuedBytes = 0;
    }
    if (paused) {
      Objects.requireNonNull(call).request(1);
    }
    return taken;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchRequest> started) {
    call = started;
    started.disableAutoRequestWithInitial(1);
  }

  @Override
  public void onNext(WatchResponse response) {
    boolean hasRoom;
    synchronized (this) {
      responses.add(response);
      queuedBytes += RESPONSE_OVERHEAD_BYTES + response.getSerializedSize();
      hasRoom = queuedBytes < MAX_QUEUED_BYTES;
      notifyAll();
    }
    if (hasRoom) {
      Objects.requireNonNull(call).request(1);
    }
  }

  @Override
  public synchronized void onError(Throwable failure) {
    end = Status.fromThrowable(failure);
    notifyAll();
  }

  @Override
  public void onCompleted() {
    onError(Status.UNAVAILABLE.withDescription("the source ended the watch").asRuntimeException());
  }

  @Override
  public void close() {
    Objects.requireNonNull(call).cancel("closed", null);
  }
}
