package io.tidemark.standby.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.standby.cluster.SourceWatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A watch of all keys of the source, whose responses wait in a queue of bounded size. It can be
 * told to end after a revision. It does not ask for fragments, because the time that etcd takes to
 * cut them grows with the square of the events. Thread-safe.
 */
final class WatchFeed
    implements ClientResponseObserver<WatchRequest, WatchResponse>, AutoCloseable {
  /**
   * What the feeds of one watch share.
   *
   * @param maxResponseBytes a larger response breaks the watch
   * @param mayRead false after this process has stalled. Reading on would let etcd read the whole
   *     backlog, before the standby has seen how large that is.
   */
  record Options(Supplier<Channel> channel, int maxResponseBytes, BooleanSupplier mayRead) {}

  private static final long MAX_QUEUED_BYTES = 4 << 20;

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

  /** The revision of the newest event. */
  @GuardedBy("this")
  private long received;

  @GuardedBy("this")
  private long lastRevision = Long.MAX_VALUE;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final BooleanSupplier mayRead;
  private final long startRevision;
  private final long firstRevision;
  private volatile @Nullable ClientCallStreamObserver<WatchRequest> call;

  private WatchFeed(BooleanSupplier mayRead, long startRevision, long firstRevision) {
    this.mayRead = mayRead;
    this.startRevision = startRevision;
    this.firstRevision = firstRevision;
    this.received = firstRevision - 1;
  }

  /**
   * Starts a watch.
   *
   * @param firstRevision earlier events are dropped
   */
  static WatchFeed open(Options options, long startRevision, long firstRevision) {
    WatchFeed feed = new WatchFeed(options.mayRead, startRevision, firstRevision);
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(SourceMember.ZERO)
            .setRangeEnd(SourceMember.ZERO)
            .setStartRevision(startRevision);
    MethodDescriptor<WatchRequest, WatchResponse> method =
        WatchGrpc.getWatchMethod().toBuilder()
            .setResponseMarshaller(new BoundedWatchMarshaller(options.maxResponseBytes))
            .build();
    CallOptions limit = CallOptions.DEFAULT.withMaxInboundMessageSize(options.maxResponseBytes);
    ClientCalls.asyncBidiStreamingCall(options.channel.get().newCall(method, limit), feed)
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
    return received >= lastRevision;
  }

  /** Returns whether all events up to the end have been taken. */
  synchronized boolean isExhausted() {
    return isComplete() && responses.isEmpty();
  }

  /** Returns the waiting responses, or none after the timeout. Throws if the stream has ended. */
  List<WatchResponse> take(Duration timeout) throws InterruptedException {
    resumeIfIdle();
    List<WatchResponse> taken;
    synchronized (this) {
      maxQueuedBytes = MAX_QUEUED_BYTES;
      long deadline = System.nanoTime() + timeout.toNanos();
      while (responses.isEmpty() && end == null && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
      if (responses.isEmpty() && end != null && !isComplete()) {
        throw BoundedWatchMarshaller.isTooLarge(end)
            ? new SourceWatch.Broken(
                "the revisions after " + received + " are too large for a watch")
            : end.asRuntimeException();
      }
      taken = List.copyOf(responses);
      responses.clear();
      queuedBytes = 0;
    }
    resumeIfIdle();
    return taken;
  }

  private void resumeIfIdle() {
    synchronized (this) {
      if (!paused || !responses.isEmpty() || !mayRead.getAsBoolean()) {
        return;
      }
      paused = false;
    }
    Objects.requireNonNull(call).request(1);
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
      hasRoom = queuedBytes < maxQueuedBytes && mayRead.getAsBoolean();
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
    if (revision(events.getFirst()) >= firstRevision && newest <= lastRevision) {
      return response;
    }
    WatchResponse.Builder trimmed = response.toBuilder().clearEvents();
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
