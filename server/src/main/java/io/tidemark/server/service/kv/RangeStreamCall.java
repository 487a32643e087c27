package io.tidemark.server.service.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeStreamResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.read.RangeChunkIterator;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One streamed range. Chunks are read one at a time on a scan thread, and only while the client
 * takes them, so that a call never holds more than one chunk and what the transport has buffered.
 *
 * <p>The view is pinned from the first chunk to the end of the call. A compaction that passes its
 * revision ends the call at the next chunk, as in etcd. A client that takes nothing for five
 * minutes is let go, since what it pins can't be reclaimed.
 */
final class RangeStreamCall {
  private static final long STALL_TIMEOUT_MINUTES = 5;

  private final RangeRequest request;
  private final Responder responder;
  private final ReadHandler readHandler;
  private final Executor executor;
  private final ResponseHeaders responseHeaders;
  private final int chunkBytes;

  @GuardedBy("this")
  private @Nullable ReadView view;

  @GuardedBy("this")
  private @Nullable RangeChunkIterator chunks;

  /** Lets the client go; null while it takes what comes. */
  @GuardedBy("this")
  private @Nullable ScheduledFuture<?> stallTimer;

  @GuardedBy("this")
  private boolean released;

  RangeStreamCall(
      RangeRequest request,
      Responder responder,
      ReadHandler readHandler,
      Executor executor,
      ResponseHeaders responseHeaders,
      int chunkBytes) {
    this.request = request;
    this.responder = responder;
    this.readHandler = readHandler;
    this.executor = executor;
    this.responseHeaders = responseHeaders;
    this.chunkBytes = chunkBytes;
    responder.setOnReadyHandler(this::scheduleNextChunk);
    responder.setOnDoneHandler(this::onCallDone);
  }

  /** Thread: scan. The member's data is fresh enough now. */
  void start() {
    synchronized (this) {
      if (released) {
        return;
      }
      ReadView pinned =
          readHandler.openViewOrFail(
              permissionChecker -> permissionChecker.checkRange(request), responder);
      if (pinned == null) {
        return;
      }
      view = pinned;
      chunks = new RangeChunkIterator(pinned, request, chunkBytes);
    }
    sendNextChunk();
  }

  /** Sends one chunk and comes back for the next one, so that scans share their threads. */
  private synchronized void sendNextChunk() {
    RangeChunkIterator source = chunks;
    ReadView pinned = view;
    if (released || source == null || pinned == null) {
      return;
    }
    if (!responder.isReady()) {
      startStallTimer();
      return;
    }
    cancelStallTimer();
    if (!responder.reserve(chunkBytes, this::scheduleNextChunk)) {
      return;
    }
    long revision = request.getRevision() > 0 ? request.getRevision() : pinned.revision();
    if (readHandler.compactRevision() > revision) {
      responder.fail(EtcdError.COMPACTED);
      return;
    }
    ByteString chunk = source.next();
    if (source.hasNext()) {
      responder.sendMessage(wrapInStreamResponse(CompositeMessage.of(chunk)));
      scheduleNextChunk();
    } else {
      responder.sendAndClose(wrapInStreamResponse(responseHeaders.withHeader(chunk)));
      release();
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

  /** Thread: event loop. The status may never get to the client, so the call may never be over. */
  private void onStallTimeout() {
    if (!responder.isReady()) {
      responder.fail(
          Status.ABORTED.withDescription("etcdserver: range not taken for five minutes"));
      onCallDone();
    }
  }

  private void scheduleNextChunk() {
    try {
      executor.execute(() -> ReadHandler.runOrFail(responder, this::sendNextChunk));
    } catch (RejectedExecutionException full) {
      responder.fail(EtcdError.TOO_MANY_REQUESTS);
    }
  }

  /** Thread: event loop. A chunk may be being read: closing the view waits on a scan thread. */
  private void onCallDone() {
    try {
      executor.execute(this::release);
    } catch (RejectedExecutionException full) {
      release();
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

  /** As field {@code range_response} of the stream's message. */
  private static CompositeMessage wrapInStreamResponse(CompositeMessage response) {
    int size = response.size();
    byte[] tag = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(size)];
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(tag);
      out.writeTag(
          RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(size);
      out.flush();
    } catch (IOException e) {
      throw new IllegalStateException("an array of the right size was too small", e);
    }
    return response.prepend(UnsafeByteOperations.unsafeWrap(tag));
  }
}
