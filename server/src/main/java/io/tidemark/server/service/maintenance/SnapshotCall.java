package io.tidemark.server.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.ResponseCache;
import io.tidemark.server.request.ReadCall;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.Responder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams one backup to a client. A backup thread writes one step of the file while the socket
 * takes the previous one, and goes no further, so a slow client holds no thread. The steps are only
 * cached, and are written again for a client that has paused. The pin of the backup is renewed for
 * as long as the call makes progress.
 */
final class SnapshotCall {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /** etcd's chunk size. A client that keeps up gets larger chunks, which take fewer writes. */
  private static final int SMALL_CHUNK_BYTES = 32 * 1024;

  /** Room for the rest of a message, which would otherwise take a write of its own. */
  private static final int FRAMING_BYTES = 1024;

  /** The heap of the writers at the ends of the steps, which share most of their keys. */
  private static final int POSITIONS_BYTES = 48 * 1024;

  private static final Status EXPIRED =
      Status.ABORTED.withDescription(
          "etcdserver: snapshot stream aborted: client has not read for five minutes");

  private final long startNanos = System.nanoTime();
  private final Executor executor;
  private final Responder responder;
  private final String storageVersion;
  private final ConnectionMemory memory;
  private final Charge heldBytes;
  private final PinnedView pin;

  /** The steps that are written and not yet sent. */
  @GuardedBy("this")
  private final Queue<Step> steps = new ArrayDeque<>();

  /** The position after {@link #steps}; null until the file is measured. */
  @GuardedBy("this")
  private @Nullable SnapshotFileWriter next;

  /** How much of the first step has been sent. */
  @GuardedBy("this")
  private int offset;

  /** False once a step has been evicted. Writing ahead would then only be wasted work. */
  @GuardedBy("this")
  private boolean keepsUp = true;

  @GuardedBy("this")
  private boolean writing;

  @GuardedBy("this")
  private boolean sending;

  @GuardedBy("this")
  private long remainingBytes;

  private record Step(SnapshotFileWriter start, int bytes, ResponseCache.Entry pages) {}

  /** Pins a view. May block. */
  SnapshotCall(Executor executor, Responder responder, ReadView view, String storageVersion) {
    this.executor = executor;
    this.responder = responder;
    this.storageVersion = storageVersion;
    this.memory = CallAttributes.memory(responder.attributes());
    this.heldBytes = memory.newCharge();
    this.pin = view.pinForBackup();
  }

  /** Runs the first step, on a backup thread. */
  void start(BucketHistogram durationSeconds) {
    responder.onDone(() -> {
      release();
      durationSeconds.observe((System.nanoTime() - startNanos) / 1e9);
    });
    writeStep(null);
  }

  /**
   * Writes a step, on a backup thread.
   *
   * @param position the start of the step, or null if the file has yet to be measured
   */
  private void writeStep(@Nullable SnapshotFileWriter position) {
    try (ReadView view = pin.open()) {
      if (view == null) {
        responder.fail(EXPIRED);
        return;
      }
      SnapshotFileWriter start = position == null ? measure(view) : position;
      SnapshotFileWriter end = new SnapshotFileWriter(start);
      onWritten(start, end, end.next(view, SnapshotFileWriter.STEP_BYTES));
    } catch (IOException e) {
      responder.failInternal(e);
    }
  }

  private SnapshotFileWriter measure(ReadView view) throws IOException {
    SnapshotFileWriter measured = SnapshotFileWriter.measure(view, this::onMeasuring);
    synchronized (this) {
      remainingBytes = measured.sizeBytes();
    }
    LOG.atInfo()
        .addKeyValue("total-bytes", measured.sizeBytes())
        .addKeyValue("revision", view.revision())
        .addKeyValue("storage-version", storageVersion)
        .log("sending database snapshot to client");
    return measured;
  }

  private void onMeasuring() {
    pin.renew();
    if (Thread.currentThread().isInterrupted() || responder.isDone()) {
      responder.fail(EtcdError.STOPPED); // no effect if the call has ended for another reason
      throw new CancellationException();
    }
  }

  private synchronized void onWritten(
      SnapshotFileWriter start, SnapshotFileWriter end, ByteString pages) {
    if (responder.isDone()) {
      return;
    }
    writing = false;
    next = end;
    heldBytes.set(POSITIONS_BYTES);
    steps.add(new Step(start, pages.size(), memory.cache(pages, () -> {})));
    if (steps.size() == 1) {
      sendChunk(pages); // not from the cache, so that the call advances however full that is
    }
    advance();
  }

  private synchronized void onChunkSent() {
    if (responder.isDone()) {
      return;
    }
    pin.renew();
    sending = false;
    if (offset == steps.element().bytes) {
      steps.remove().pages.remove();
      offset = 0;
    }
    advance();
  }

  /** Gives work to the socket and to a backup thread, if they have none. */
  @GuardedBy("this")
  private void advance() {
    Step first = steps.peek();
    if (!sending && first != null) {
      ByteString pages = first.pages.get();
      if (pages != null) {
        sendChunk(pages);
      } else if (!writing) {
        next = first.start;
        keepsUp = false;
        dropSteps();
      }
    }
    SnapshotFileWriter position = Objects.requireNonNull(next);
    if (writing || steps.size() > (keepsUp ? 1 : 0)) {
      return;
    }
    if (position.hasNext()) {
      writing = true;
      ReadCall.submit(executor, responder, () -> writeStep(position));
    } else if (steps.isEmpty()) {
      LOG.atInfo()
          .addKeyValue("total-bytes", position.sizeBytes())
          .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
          .log("successfully sent database snapshot to client");
      send(ByteString.copyFrom(position.checksum()), 0, responder::complete);
    }
  }

  @GuardedBy("this")
  private void sendChunk(ByteString pages) {
    int largest = memory.partBytes() - FRAMING_BYTES;
    int bytes = keepsUp ? Math.max(SMALL_CHUNK_BYTES, largest) : SMALL_CHUNK_BYTES;
    ByteString chunk = pages.substring(offset, Math.min(offset + bytes, pages.size()));
    offset += chunk.size();
    remainingBytes -= chunk.size();
    sending = true;
    send(chunk, remainingBytes, this::onChunkSent);
  }

  @GuardedBy("this")
  private void dropSteps() {
    steps.forEach(step -> step.pages.remove());
    steps.clear();
  }

  private synchronized void release() {
    pin.close();
    heldBytes.release();
    dropSteps();
    if (remainingBytes > 0) {
      LOG.atWarn()
          .addKeyValue("remaining-bytes", remainingBytes)
          .log("stopped sending database snapshot to client");
    }
  }

  private void send(ByteString blob, long remaining, Runnable onSent) {
    ByteString message =
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remaining)
            .setBlob(blob)
            .setVersion(storageVersion)
            .build()
            .toByteString();
    responder.sendInParts(message, message.size(), null, onSent);
  }
}
