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
  private static final long STALLED_MINUTES_MAX = 5;

  private final RangeRequest request;
  private final Responder reply;
  private final ReadHandler reads;
  private final Executor lane;
  private final ResponseHeaders headers;
  private final int chunkBytes;

  @GuardedBy("this")
  private @Nullable ReadView view;

  @GuardedBy("this")
  private @Nullable RangeChunkIterator chunks;

  /** Lets the client go; null while it takes what comes. */
  @GuardedBy("this")
  private @Nullable ScheduledFuture<?> stalled;

  @GuardedBy("this")
  private boolean over;

  RangeStreamCall(
      RangeRequest request,
      Responder reply,
      ReadHandler reads,
      Executor lane,
      ResponseHeaders headers,
      int chunkBytes) {
    this.request = request;
    this.reply = reply;
    this.reads = reads;
    this.lane = lane;
    this.headers = headers;
    this.chunkBytes = chunkBytes;
    reply.whenReady(this::schedule);
    reply.whenOver(this::end);
  }

  /** Thread: scan. The member's data is fresh enough now. */
  void start() {
    synchronized (this) {
      if (over) {
        return;
      }
      ReadView pinned = reads.view(permissions -> permissions.checkRange(request), reply);
      if (pinned == null) {
        return;
      }
      view = pinned;
      chunks = new RangeChunkIterator(pinned, request, chunkBytes);
    }
    turn();
  }

  /** Sends one chunk and comes back for the next one, so that scans share their threads. */
  private synchronized void turn() {
    RangeChunkIterator source = chunks;
    ReadView pinned = view;
    if (over || source == null || pinned == null) {
      return;
    }
    if (!reply.isReady()) {
      awaitClient();
      return;
    }
    taken();
    if (!reply.reserve(chunkBytes, this::schedule)) {
      return;
    }
    long revision = request.getRevision() > 0 ? request.getRevision() : pinned.revision();
    if (reads.compactRevision() > revision) {
      reply.fail(EtcdError.COMPACTED);
      return;
    }
    ByteString chunk = source.next();
    if (source.hasNext()) {
      reply.sendPart(wrapped(CompositeMessage.of(chunk)));
      schedule();
    } else {
      reply.send(wrapped(headers.complete(chunk)));
      release();
    }
  }

  @GuardedBy("this")
  private void awaitClient() {
    if (stalled == null || stalled.isDone()) {
      stalled =
          CallAttributes.of(reply.attributes())
              .schedule(this::letGo, STALLED_MINUTES_MAX, TimeUnit.MINUTES);
    }
  }

  @GuardedBy("this")
  private void taken() {
    if (stalled != null) {
      stalled.cancel(false);
      stalled = null;
    }
  }

  /** Thread: event loop. The status may never get to the client, so the call may never be over. */
  private void letGo() {
    if (!reply.isReady()) {
      reply.fail(Status.ABORTED.withDescription("etcdserver: range not taken for five minutes"));
      end();
    }
  }

  private void schedule() {
    try {
      lane.execute(() -> ReadHandler.guarded(reply, this::turn));
    } catch (RejectedExecutionException full) {
      reply.fail(EtcdError.TOO_MANY_REQUESTS);
    }
  }

  /** Thread: event loop. A chunk may be being read: closing the view waits on a scan thread. */
  private void end() {
    try {
      lane.execute(this::release);
    } catch (RejectedExecutionException full) {
      release();
    }
  }

  private synchronized void release() {
    over = true;
    chunks = null;
    taken();
    if (view != null) {
      view.close();
      view = null;
    }
  }

  /** As field {@code range_response} of the stream's message. */
  private static CompositeMessage wrapped(CompositeMessage response) {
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
    return response.after(UnsafeByteOperations.unsafeWrap(tag));
  }
}
