package io.tidemark.server.standby;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A watch of all keys of the source, whose responses wait in a queue of bounded size. It can be
 * told to end after a revision. Thread-safe.
 */
final class WatchFeed
    implements ClientResponseObserver<WatchRequest, WatchResponse>, AutoCloseable {
  private static final long MAX_QUEUED_BYTES = 8 << 20;

  /** The limit until the first {@link #take}, because many feeds may wait for their turn. */
  private static final long MAX_WAITING_BYTES = 512 << 10;

  /** What a parsed response takes besides its bytes. */
  private static final int RESPONSE_OVERHEAD_BYTES = 512;

  @GuardedBy("this")
  private final Deque<WatchResponse> responses = new ArrayDeque<>();

  @GuardedBy("this")
  private long queuedBytes;

  @GuardedBy("this")
  private @Nullable Status end;

  @GuardedBy("this")
  private long maxQueuedBytes = MAX_WAITING_BYTES;

  @GuardedBy("this")
  private boolean paused;

  /** The revision of the newest event, and whether it may have more. */
  @GuardedBy("this")
  private long received;

  @GuardedBy("this")
  private boolean inFragment;

  @GuardedBy("this")
  private long lastRevision = Long.MAX_VALUE;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final long startRevision;
  private final long firstRevision;
  private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

  private WatchFeed(long startRevision, long firstRevision) {
    this.startRevision = startRevision;
    this.firstRevision = firstRevision;
    this.received = firstRevision - 1;
  }

  /**
   * Starts a watch.
   *
   * @param firstRevision earlier events are dropped
   */
  static WatchFeed open(SourceConnection source, long startRevision, long firstRevision) {
    WatchFeed feed = new WatchFeed(startRevision, firstRevision);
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

  /** Returns the revision up to which the feed has events, or gets them with its first response. */
  synchronized long covered(int revisionsPerResponse) {
    return Math.max(received, startRevision + revisionsPerResponse - 1);
  }

  /** Makes the feed end at {@link #covered}, and returns that revision. */
  long end(int revisionsPerResponse) {
    long last;
    synchronized (this) {
      last = covered(revisionsPerResponse);
      lastRevision = last;
    }
    if (isComplete()) {
      close();
    }
    return last;
  }

  private synchronized boolean isComplete() {
    return received >= lastRevision && !inFragment;
  }

  /** Returns whether all events up to the end have been taken. */
  synchronized boolean isExhausted() {
    return isComplete() && responses.isEmpty();
  }

  /** Returns the waiting responses, or none after the timeout. Throws if the stream has ended. */
  List<WatchResponse> take(Duration timeout) throws InterruptedException {
    List<WatchResponse> taken;
    boolean resume;
    synchronized (this) {
      maxQueuedBytes = MAX_QUEUED_BYTES;
      long deadline = System.nanoTime() + timeout.toNanos();
      while (responses.isEmpty() && end == null && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
      if (responses.isEmpty() && end != null && !isComplete()) {
        throw end.asRuntimeException();
      }
      taken = List.copyOf(responses);
      resume = paused;
      paused = false;
      responses.clear();
      queuedBytes = 0;
    }
    if (resume) {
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
      if (isComplete()) {
        return;
      }
      WatchResponse wanted = trim(response);
      responses.add(wanted);
      queuedBytes += RESPONSE_OVERHEAD_BYTES + wanted.getSerializedSize();
      hasRoom = queuedBytes < maxQueuedBytes;
      paused = !hasRoom;
      notifyAll();
    }
    if (isComplete()) {
      close();
    } else if (hasRoom) {
      Objects.requireNonNull(call).request(1);
    }
  }

  /** Notes how far a response reaches, and leaves out the events that belong to other feeds. */
  @GuardedBy("this")
  private WatchResponse trim(WatchResponse response) {
    List<Event> events = response.getEventsList();
    if (events.isEmpty()) {
      return response;
    }
    long newest = revision(events.getLast());
    received = Math.max(received, newest);
    inFragment = response.getFragment() && newest <= lastRevision;
    if (revision(events.getFirst()) >= firstRevision && newest <= lastRevision) {
      return response;
    }
    WatchResponse.Builder trimmed = response.toBuilder().clearEvents().setFragment(inFragment);
    for (Event event : events) {
      if (revision(event) >= firstRevision && revision(event) <= lastRevision) {
        trimmed.addEvents(event);
      }
    }
    return trimmed.build();
  }

  private static long revision(Event event) {
    return event.getKv().getModRevision();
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
    if (closed.compareAndSet(false, true)) {
      Objects.requireNonNull(call).cancel("closed", null);
    }
  }
}
