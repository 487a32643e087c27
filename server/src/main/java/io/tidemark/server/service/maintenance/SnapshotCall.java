package io.tidemark.server.service.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotFileWriter;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.ResponseCache;
import io.tidemark.server.request.ReadCall;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.Responder;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams one backup to a client. Each step of the file is written on a backup thread when the
 * socket has taken the previous one, so a slow client holds no thread. A step is only cached, and
 * is written again for a client that has paused. The pin of the backup is renewed for as long as
 * the call makes progress.
 */
final class SnapshotCall {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCall.class);

  /** The same chunk size as in etcd. */
  private static final int CHUNK_BYTES = 32 * 1024;

  /** The heap of a {@link SnapshotFileWriter} between two steps. */
  private static final int POSITION_BYTES = 24 * 1024;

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

  /** The pages of the step that is being sent. */
  @GuardedBy("this")
  private ResponseCache.@Nullable Entry cached;

  @GuardedBy("this")
  private long remainingBytes;

  private record Step(SnapshotFileWriter start, SnapshotFileWriter end, int bytes) {}

  /** Pins the latest applied state. May block. */
  SnapshotCall(Executor executor, Responder responder, LocalStore store, String storageVersion) {
    this.executor = executor;
    this.responder = responder;
    this.storageVersion = storageVersion;
    this.memory = CallAttributes.memory(responder.attributes());
    this.heldBytes = memory.newCharge();
    try (ReadView view = store.view()) {
      this.pin = view.pinForBackup();
    }
  }

  /** Runs the first step, on a backup thread. */
  void start(BucketHistogram durationSeconds) {
    responder.onDone(() -> {
      release();
      durationSeconds.observe((System.nanoTime() - startNanos) / 1e9);
    });
    step(null, 0);
  }

  /**
   * Writes a step, and sends it from an offset on.
   *
   * @param position the start of the step, or null if the file has yet to be measured
   */
  private void step(@Nullable SnapshotFileWriter position, int offset) {
    try (ReadView view = pin.open()) {
      if (view == null) {
        responder.fail(EXPIRED);
        return;
      }
      SnapshotFileWriter start = position == null ? measure(view) : position;
      if (start.hasNext()) {
        SnapshotFileWriter writer = new SnapshotFileWriter(start);
        ByteString pages = writer.next(view, SnapshotFileWriter.STEP_BYTES);
        onStep(new Step(start, new SnapshotFileWriter(writer), pages.size()), pages, offset);
      } else {
        LOG.atInfo()
            .addKeyValue("total-bytes", start.sizeBytes())
            .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
            .log("successfully sent database snapshot to client");
        send(ByteString.copyFrom(start.checksum()), 0, responder::complete);
      }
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

  private synchronized void onStep(Step step, ByteString pages, int offset) {
    if (!responder.isDone()) {
      heldBytes.set(2 * POSITION_BYTES);
      cached = memory.cache(pages, () -> {});
      sendChunk(step, pages, offset);
    }
  }

  /** Sends the chunk at an offset, or else has it written. */
  private synchronized void sendChunk(Step step, @Nullable ByteString pages, int offset) {
    pin.renew();
    if (offset == step.bytes) {
      dropCached();
      ReadCall.submit(executor, responder, () -> step(step.end, 0));
    } else if (pages == null) {
      ReadCall.submit(executor, responder, () -> step(step.start, offset));
    } else {
      int end = Math.min(offset + CHUNK_BYTES, step.bytes);
      remainingBytes -= end - offset;
      send(pages.substring(offset, end), remainingBytes, () -> sendChunk(step, cachedPages(), end));
    }
  }

  private synchronized @Nullable ByteString cachedPages() {
    return cached == null ? null : cached.get();
  }

  private synchronized void dropCached() {
    if (cached != null) {
      cached.remove();
    }
  }

  private synchronized void release() {
    pin.close();
    heldBytes.release();
    dropCached();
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
