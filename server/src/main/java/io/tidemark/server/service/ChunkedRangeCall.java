package io.tidemark.server.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeStreamResponse;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.common.memory.MessageEncoder;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.RangeChunkIterator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A range that is sent in chunks: a RangeStream call, or a Range call whose response is too large
 * to build on the heap. Chunks are read one at a time on a scan thread, and only while the
 * transport is ready (backpressure). A call therefore holds at most one chunk in addition to what
 * the transport has buffered.
 *
 * <p>A gRPC message starts with its length, so a Range call reads its chunks twice: to add up their
 * sizes, and to send them as the parts of one message.
 *
 * <p>The read view is pinned from the first chunk until the call ends. As in etcd, a compaction
 * past the revision of a RangeStream fails it at the next chunk. The call is aborted if the client
 * reads nothing for five minutes, because the data that it pins cannot be reclaimed.
 */
final class ChunkedRangeCall {
  private static final long STALL_TIMEOUT_MINUTES = 5;

  /** The target size of a Range response's parts. A part may have up to twice this size. */
  private static final int PART_BYTES = 512 * 1024;

  /**
   * A message of a RangeStream may have this multiple of its target size, or of 1 MiB, if the heap
   * has room for one on each scan thread.
   */
  private static final long MAX_CHUNK_SIZE_FACTOR = 16;

  /**
   * Ends calls while the queue of scans is full, as it is when the disk has stalled. Holds at most
   * two tasks per call; beyond its capacity, the event loop runs them.
   */
  private static final Executor OVERFLOW_RELEASES =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(1 << 16),
          DaemonThreads.factory("tidemark-range-release"),
          new ThreadPoolExecutor.CallerRunsPolicy());

  /** What a call does with the next chunk. */
  private enum Step {
    SEND_MESSAGE,
    MEASURE,
    SEND_PART
  }

  private final RangeRequest request;
  private final Responder responder;
  private final ServiceContext context;

  private final Function<ReadView, RangeChunkIterator> newIterator;

  @GuardedBy("this")
  private @Nullable ReadView view;

  @GuardedBy("this")
  private @Nullable RangeChunkIterator chunks;

  /** Aborts the call if the client stalls; null while the client keeps up. */
  @GuardedBy("this")
  private @Nullable ScheduledFuture<?> stallTimer;

  @GuardedBy("this")
  private boolean released;

  @GuardedBy("this")
  private Step step;

  /** The size of the chunks that have been measured. */
  @GuardedBy("this")
  private long measuredBytes;

  private ChunkedRangeCall(
      ServiceContext context,
      RangeRequest request,
      Responder responder,
      Step step,
      Function<ReadView, RangeChunkIterator> newIterator) {
    this.context = context;
    this.request = request;
    this.responder = responder;
    this.step = step;
    this.newIterator = newIterator;
    responder.setOnReadyHandler(this::scheduleNextChunk);
    responder.setOnDoneHandler(this::onCallDone);
  }

  static ChunkedRangeCall forRange(
      ServiceContext context, RangeRequest request, Responder responder) {
    return new ChunkedRangeCall(
        context,
        request,
        responder,
        Step.MEASURE,
        view -> new RangeChunkIterator(view, request, PART_BYTES, 2 * PART_BYTES));
  }

  /** Creates a RangeStream call whose messages have a target size of {@code chunkBytes}. */
  static ChunkedRangeCall forStream(
      ServiceContext context, RangeRequest request, Responder responder, int chunkBytes) {
    MemoryBudget.Heap heap = MemoryBudget.Heap.current();
    long maxBytes =
        Math.min(
            MAX_CHUNK_SIZE_FACTOR * Math.max(1 << 20, chunkBytes),
            heap.largestReadBytes() / heap.readThreads());
    return new ChunkedRangeCall(
        context,
        request,
        responder,
        Step.SEND_MESSAGE,
        view -> new RangeChunkIterator(view, request, chunkBytes, maxBytes));
  }

  /**
   * Opens the read view and schedules the first chunk. Runs on a scan thread, after the read
   * barrier if there is one.
   */
  void start() {
    synchronized (this) {
      if (released) {
        return;
      }
      ReadView pinned =
          context
              .readHandler()
              .openViewOrFail(
                  permissionChecker -> permissionChecker.checkRange(request), responder);
      if (pinned == null) {
        return;
      }
      view = pinned;
      chunks = newIterator.apply(pinned);
    }
    scheduleNextChunk();
  }

  /**
   * Sends one chunk and resubmits itself for the next, so that concurrent scans share the threads
   * fairly.
   *
   * @param maxSortedBytes the limit on the single chunk of a range that is not sorted by key
   */
  private synchronized void sendNextChunk(long maxSortedBytes) {
    RangeChunkIterator source = chunks;
    ReadView pinned = view;
    if (released || source == null || pinned == null) {
      return;
    }
    responder.enterStage(CallStage.REPLY);
    if (!responder.isReady()) {
      startStallTimer();
      return;
    }
    cancelStallTimer();
    if (!source.hasNext()) { // the last part has been written
      responder.complete();
      release();
      return;
    }
    long revision = request.getRevision() > 0 ? request.getRevision() : pinned.revision();
    if (step == Step.SEND_MESSAGE && context.store().compactRevision() > revision) {
      responder.fail(EtcdError.COMPACTED);
      return;
    }
    pinned.limitResponseBytes(maxSortedBytes);
    RangeResult chunk = source.peek();
    source.advance(chunk);
    boolean last = !source.hasNext();
    ByteString bytes =
        last
            ? chunk.kvs().concat(ResponseEncoder.rangeTail(chunk.more(), chunk.count()))
            : chunk.kvs();
    if (step == Step.SEND_PART) {
      responder.sendPart(bytes);
      startStallTimer();
    } else if (step == Step.MEASURE) {
      measure(pinned, bytes.size(), last);
    } else if (last) {
      responder.sendAndClose(
          wrapInStreamResponse(
              CompositeMessage.of(
                  context.responseHeaders().encodeField(pinned.revision()), bytes)));
      release();
    } else {
      responder.sendMessage(wrapInStreamResponse(CompositeMessage.of(bytes)));
      scheduleNextChunk();
    }
  }

  @GuardedBy("this")
  private void measure(ReadView pinned, int bytes, boolean last) {
    measuredBytes += bytes;
    ByteString header = context.responseHeaders().encodeField(pinned.revision());
    if (measuredBytes + header.size() > Integer.MAX_VALUE) { // the limit of protobuf
      responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);
    } else if (last) {
      step = Step.SEND_PART;
      chunks = newIterator.apply(pinned);
      responder.beginMessage((int) measuredBytes + header.size(), header);
      startStallTimer();
    } else {
      scheduleNextChunk();
    }
  }

  @GuardedBy("this")
  private void startStallTimer() {
    if (stallTimer == null || stallTimer.isDone()) {
      stallTimer =
          CallAttributes.eventLoop(responder.attributes())
              .schedule(this::onStallTimeout, STALL_TIMEOUT_MINUTES, TimeUnit.MINUTES);
    }
  }

  @GuardedBy("this")
  private void cancelStallTimer() {
    if (stallTimer != null) {
      stallTimer.cancel(false);
      stallTimer = null;
    }
  }

  /**
   * Runs on the event loop. Releases the view explicitly, because a stalled client may never read
   * the status, so the call may never complete.
   */
  private void onStallTimeout() {
    if (!responder.isReady()) {
      responder.fail(
          Status.ABORTED.withDescription(
              "etcdserver: range stream aborted: client has not read for five minutes"));
      onCallDone();
    }
  }

  private void scheduleNextChunk() {
    // A stream that is not sorted by key has a single chunk, of up to the largest response size.

    ReadExecutors executors = context.readExecutors();
    if (KvReader.canReadInChunks(request)) {
      ReadHandler.submit(executors.scans(), responder, () -> sendNextChunk(0));
    } else {
      ReadHandler.submitOversize(executors.oversizeReads(), responder, this::sendNextChunk);
    }
  }

  /**
   * Runs on the event loop. Closes the view on a scan thread, because that may have to wait for a
   * chunk read in progress.
   */
  private void onCallDone() {
    try {
      context.readExecutors().scans().execute(this::release);
    } catch (RejectedExecutionException full) {
      OVERFLOW_RELEASES.execute(this::release);
    }
  }

  private synchronized void release() {
    released = true;
    chunks = null;
    cancelStallTimer();
    if (view != null) {
      view.close();
      view = null;
    }
  }

  /**
   * Wraps a serialized RangeResponse as the {@code range_response} field of a RangeStreamResponse.
   */
  private static CompositeMessage wrapInStreamResponse(CompositeMessage response) {
    return response.prepend(
        MessageEncoder.fieldPrefix(
            RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, response.size()));
  }
}
